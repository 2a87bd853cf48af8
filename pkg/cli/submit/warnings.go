package submit

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// warnings names the links that are not shipped, and the files of a command that the job may not find. They are no errors, because the
// image may have these files.
func (s *selection) warnings(command []string) (warnings []string) {
	if len(s.skippedLinks) > 0 {
		warnings = append(warnings, "these links stay at home, because they lead out of the directory or to nothing that is shipped: "+
			someOf(s.skippedLinks))
	}
	script := scriptOf(command)
	for _, word := range command {
		if warning := s.warningFor(word, word == script); warning != "" {
			warnings = append(warnings, warning)
		}
	}
	return warnings
}

func (s *selection) warningFor(word string, isScript bool) string {
	name, isAbsoluteInside := relativeTo(s.dir, word)
	if !isAbsoluteInside {
		name = path.Clean(filepath.ToSlash(word))
	}
	_, isShipped := s.files[name]
	info, err := os.Stat(filepath.Join(s.dir, name))
	switch {
	case isShipped && isAbsoluteInside:
		return fmt.Sprintf("the command names %s, but the job has its files in another directory: write %s instead", word, name)
	case isShipped:
	case err == nil && info.Mode().IsRegular() && !filepath.IsAbs(name):
		return fmt.Sprintf("the command names %s, which is not shipped", word)
	case !isScript || len(s.files) == 0: // Without files, the program is evidently in the image.
	case filepath.IsAbs(word):
		return fmt.Sprintf("the script %s has an absolute path, so it must be in the image", word)
	default:
		return fmt.Sprintf("the script %s is not in the current directory", word)
	}
	return ""
}

// scriptOf returns the word of a command that most likely names the file to run, or "" if there is none.
func scriptOf(command []string) string {
	if program := command[0]; strings.Contains(program, "/") && !path.IsAbs(program) {
		return program
	}
	isScript := func(word string) bool {
		extension := path.Ext(word)
		return (extension == ".py" || extension == ".sh") && !strings.ContainsAny(word, " =:") // It is no shell command, flag or URL.
	}
	if k := slices.IndexFunc(command, isScript); k >= 0 {
		return command[k]
	}
	return ""
}
