package simulate

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"

	"k8s.io/apimachinery/pkg/runtime"
)

// WriteComplete writes the snapshot with the texts that Write leaves out. It is for the playground, whose commands must give the same
// answers as its page.
func (s *ClusterSnapshot) WriteComplete(out io.Writer, scheme *runtime.Scheme) error {
	var shared bytes.Buffer
	if err := s.Write(&shared, scheme); err != nil {
		return err
	}
	var file snapshotFile
	if err := json.Unmarshal(shared.Bytes(), &file); err != nil { //nolint:musttag // see Write
		return fmt.Errorf("decode the snapshot: %w", err)
	}
	file.SavedState, file.Reports, file.Objects = s.SavedState, s.Reports, nil
	for _, o := range s.Objects {
		text, err := encode(o.DeepCopyObject(), scheme)
		if err != nil {
			return err
		}
		file.Objects = append(file.Objects, text)
	}
	return json.NewEncoder(out).Encode(file) //nolint:musttag // see Write
}
