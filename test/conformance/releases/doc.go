// Package releases tests that what users built on a released version keeps working. Each directory has the files of
// one version, and is never edited: a test that fails with them needs a change of capmgr.
package releases

// Last is the tag or commit of the last release, from which the end-to-end tests upgrade.
const Last = "68d1ec3"
