package submit

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// These are the keys of the Secret that the pods see as files.
const (
	codeKey         = "code.zip"
	requirementsKey = "requirements.txt"
)

// variableKey returns the key of the Secret that has the value of an environment variable.
func variableKey(name string) string { return "env." + name }

// topDirectory holds all files of the archive. If an archive has only one directory at its top, Ray removes that level, which
// would otherwise happen to a user's only directory.
const topDirectory = "code/"

// secretData returns the content of the job's Secret, or an error if it is too large.
func secretData(r *request, s *selection) (map[string][]byte, error) {
	data, files := map[string][]byte{}, maps.Clone(s.files)
	for name, value := range r.env {
		data[variableKey(name)] = []byte(value)
	}
	if r.requirements != "" {
		name, f, err := requirementsFile(r.requirements, s)
		if err != nil {
			return nil, err
		}
		files[name] = f
		// Only pip can expand this variable. It cannot be in the RayJob, where the shell of the submitter would remove it.
		data[requirementsKey] = fmt.Appendf(nil, "-r %s\n", quoted("${RAY_RUNTIME_ENV_CREATE_WORKING_DIR}/"+name))
	}
	room := corev1.MaxSecretSize
	for _, value := range data {
		room -= len(value)
	}
	if room < 0 {
		return nil, fmt.Errorf("the values of --env do not fit into a Secret, which holds %s: put the large ones into a bucket",
			sizeText(corev1.MaxSecretSize))
	}
	if len(files) == 0 {
		return data, nil
	}
	archive := &limitedBuffer{room: room}
	if err := writeArchive(archive, files); errors.Is(err, errFull) {
		return nil, errTooLarge(s.dir, files)
	} else if err != nil {
		return nil, err
	}
	data[codeKey] = archive.content.Bytes()
	return data, nil
}

// requirementsFile returns a copy of a requirements file for the archive, so that the file itself may be ignored or outside the
// directory. The copy lies beside the original, where pip finds the files that it includes. Its name is hidden, and so is free.
func requirementsFile(typed string, s *selection) (name string, _ file, _ error) {
	source := typed
	if !filepath.IsAbs(source) {
		source = filepath.Join(s.dir, source)
	}
	info, err := os.Stat(source)
	if err != nil {
		return "", file{}, fmt.Errorf("--requirements: %w", err)
	}
	if !info.Mode().IsRegular() {
		return "", file{}, fmt.Errorf("--requirements %s is not a regular file", typed)
	}
	name = ".requirements.txt"
	if dir, err := filepath.Rel(s.dir, filepath.Dir(source)); err == nil && filepath.IsLocal(dir) {
		name = path.Join(filepath.ToSlash(dir), name)
	}
	return name, file{source, info}, nil
}

func writeArchive(out io.Writer, files map[string]file) error {
	archive := zip.NewWriter(out)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := addFile(archive, name, files[name]); err != nil {
			return fmt.Errorf("ship %s: %w", name, err)
		}
	}
	return archive.Close()
}

func addFile(archive *zip.Writer, name string, f file) error {
	header := &zip.FileHeader{Name: topDirectory + name, Method: zip.Deflate}
	header.SetMode(0o644 | f.info.Mode()&fs.FileMode(0o111))
	out, err := archive.CreateHeader(header)
	if err != nil {
		return err
	}
	in, err := os.Open(f.source)
	if err != nil {
		return err
	}
	defer in.Close()
	_, err = io.Copy(out, in)
	return err
}

var errFull = errors.New("the archive is too large")

// limitedBuffer fails as soon as it is full, so that a forgotten data set is not read to its end.
type limitedBuffer struct {
	content bytes.Buffer
	room    int
}

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if b.content.Len()+len(p) > b.room {
		return 0, errFull
	}
	return b.content.Write(p)
}

// sizeInArchive returns the size of a file before compression, together with its two headers. Each of these has its name.
func sizeInArchive(name string, f file) int64 {
	const headers = 92
	return f.info.Size() + headers + 2*int64(len(topDirectory+name))
}

// errTooLarge names the largest files. If a directory takes more room than these, leaving them out would not help, so it names that too.
func errTooLarge(dir string, files map[string]file) error {
	names := slices.SortedFunc(maps.Keys(files), func(a, b string) int {
		return cmp.Or(cmp.Compare(files[b].info.Size(), files[a].info.Size()), cmp.Compare(a, b))
	})
	var largest []string
	var total, ofLargest int64
	sizes, counts := map[string]int64{}, map[string]int{} // The keys are the directories at the top, and "." for the files there.
	for k, name := range names {
		size := sizeInArchive(name, files[name])
		if total += size; k < 5 {
			largest, ofLargest = append(largest, fmt.Sprintf("%s (%s)", name, sizeText(files[name].info.Size()))), ofLargest+size
		}
		top, _, _ := strings.Cut(path.Dir(name), "/")
		sizes[top], counts[top] = sizes[top]+size, counts[top]+1
	}
	culprits := "The largest files are " + strings.Join(largest, ", ")
	top := slices.MaxFunc(slices.Sorted(maps.Keys(sizes)), func(a, b string) int { return cmp.Compare(sizes[a], sizes[b]) })
	if sizes[top] > ofLargest {
		culprits = fmt.Sprintf("The largest part is %s/ with %s (%s). %s", top, counted(counts[top], "file"), sizeText(sizes[top]), culprits)
	}
	return fmt.Errorf("%s has %s to ship, which take %s with their names, but a Secret holds only %s after compression. %s. "+
		"Leave files out with --exclude or .gitignore. To ship more, put data into a bucket, and code into the image",
		dir, counted(len(files), "file"), sizeText(total), sizeText(corev1.MaxSecretSize), culprits)
}
