// Package releases checks that whatever users built on a released version keeps working. Each directory has the files
// of one version, and must never be edited. If a test fails with these files, change capmgr instead.
package releases

// Last is the tag or commit of the last release, from which the end-to-end tests upgrade.
const Last = "3cc66d10"
