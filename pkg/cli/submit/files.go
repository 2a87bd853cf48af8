package submit

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// file is a regular file that is shipped.
type file struct {
	source string // This is its path on the user's machine.
	info   fs.FileInfo
}

// selection is what is shipped of a directory. Its paths are relative to the directory, and have slashes.
type selection struct {
	dir          string
	files        map[string]file
	skippedLinks []string
}

// selectFiles decides what is shipped of a directory.
func selectFiles(ctx context.Context, dir string, excludes []string) (*selection, error) {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return nil, fmt.Errorf("find the current directory: %w", err)
	}
	s, excluded := &selection{dir: dir, files: map[string]file{}}, exclusionsOf(dir, excludes)
	mayBeShipped := func(entry fs.DirEntry) bool { return !excluded.covers(entry.Name()) }
	if entries, err := os.ReadDir(dir); err == nil && !slices.ContainsFunc(entries, mayBeShipped) {
		return s, nil
	}
	if containsHome(dir) {
		return nil, fmt.Errorf("the current directory is shipped with the job, but %s is or contains your home directory: "+
			"put the program into a directory of its own, and submit it from there. If it is in the image, pass --exclude '*'", dir)
	}
	names, err := notIgnored(ctx, dir)
	if err != nil {
		return nil, err
	}
	var links []string
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if excluded.covers(name) {
			continue
		}
		source := filepath.Join(dir, name)
		info, err := os.Lstat(source)
		switch {
		case errors.Is(err, fs.ErrPermission):
			return nil, fmt.Errorf("%w: leave it out with --exclude", err)
		case err != nil: // Git still tracks a file that was deleted.
		case s.resolve(name) != name:
			links = append(links, name)
		case info.Mode().IsRegular():
			s.files[name] = file{source, info}
		}
	}
	s.addLinks(links)
	return s, nil
}

func containsHome(dir string) bool {
	home, err := os.UserHomeDir()
	if err != nil {
		return false
	}
	if resolved, err := filepath.EvalSymlinks(home); err == nil {
		home = resolved
	}
	relative, err := filepath.Rel(dir, home)
	return err == nil && filepath.IsLocal(relative)
}

// relativeTo returns an absolute path relative to a directory without links, if it is inside that directory. A shell may know the directory
// by another path, which has links.
func relativeTo(dir, absolute string) (relative string, isInside bool) {
	if !filepath.IsAbs(absolute) {
		return "", false
	}
	for parent := filepath.Clean(absolute); parent != filepath.Dir(parent); parent = filepath.Dir(parent) {
		if resolved, err := filepath.EvalSymlinks(parent); err == nil && resolved == dir {
			relative, err = filepath.Rel(parent, absolute)
			return filepath.ToSlash(relative), err == nil
		}
	}
	return "", false
}

// resolve returns where a path really leads, relative to the directory. It returns "" for a broken link.
func (s *selection) resolve(name string) string {
	target, err := filepath.EvalSymlinks(filepath.Join(s.dir, name))
	if err != nil {
		return ""
	}
	relative, _ := filepath.Rel(s.dir, target) // It is empty if the target is on another drive.
	return filepath.ToSlash(relative)
}

// addLinks ships links as copies, because Ray does not unpack links. It copies only files that are shipped anyway, so a link can
// reveal neither a file outside the directory nor a hidden or ignored one.
func (s *selection) addLinks(links []string) {
	regular := maps.Clone(s.files)
	for _, link := range links {
		target, before := s.resolve(link), len(s.files)
		for name, f := range regular {
			if name == target || strings.HasPrefix(name, target+"/") {
				s.files[link+strings.TrimPrefix(name, target)] = f
			}
		}
		if len(s.files) == before {
			s.skippedLinks = append(s.skippedLinks, link)
		}
	}
}

// names returns the sorted paths of the files.
func (s *selection) names() []string { return slices.Sorted(maps.Keys(s.files)) }
