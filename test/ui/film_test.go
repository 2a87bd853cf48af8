package ui

import (
	"bytes"
	"errors"
	"image"
	"image/color"
	"image/gif"
	"image/png"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// frame is a screenshot, and how long a film shows it.
type frame struct {
	screenshot []byte
	lasts      time.Duration
}

// saveFilm writes an animated GIF that is small enough for a README.
func saveFilm(t *testing.T, path string, frames []frame) {
	t.Helper()
	const maxSize, unitOfDelay = 1 << 20, 10 * time.Millisecond
	film := &gif.GIF{}
	var before image.Image = image.Transparent
	for _, f := range frames {
		picture, err := png.Decode(bytes.NewReader(f.screenshot))
		if err != nil {
			t.Fatal(err)
		}
		film.Image, film.Delay = append(film.Image, difference(before, picture)), append(film.Delay, int(f.lasts/unitOfDelay))
		film.Disposal, before = append(film.Disposal, gif.DisposalNone), picture
	}
	var out bytes.Buffer
	if err := gif.EncodeAll(&out, film); err != nil || out.Len() > maxSize {
		t.Fatalf("the film has %d bytes, and may have %d; error: %v", out.Len(), maxSize, err)
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o750), os.WriteFile(path, out.Bytes(), 0o644)); err != nil {
		t.Fatal(err)
	}
}

// difference returns the pixels that have changed, in their 255 most frequent colors. All others are transparent.
func difference(before, after image.Image) *image.Paletted {
	changed := map[color.Color][]image.Point{}
	for y := range after.Bounds().Dy() {
		for x := range after.Bounds().Dx() {
			if c := after.At(x, y); c != before.At(x, y) {
				changed[c] = append(changed[c], image.Pt(x, y))
			}
		}
	}
	colors := slices.SortedFunc(maps.Keys(changed), func(a, b color.Color) int { return len(changed[b]) - len(changed[a]) })
	out := image.NewPaletted(after.Bounds(), append(color.Palette{color.Transparent}, colors[:min(len(colors), 255)]...))
	for c, points := range changed {
		nearest := uint8(out.Palette.Index(c))
		for _, at := range points {
			out.SetColorIndex(at.X, at.Y, nearest)
		}
	}
	return out
}
