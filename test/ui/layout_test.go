package ui

import "testing"

// findCollisions returns the pairs of visible texts that overlap. A text counts only as far as its parent does not clip it, and
// boxes may touch by a few pixels, because a line's box is taller than its letters.
const findCollisions = `(() => {
	const boxes = [], texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), range = document.createRange();
	while (texts.nextNode()) {
		const text = texts.currentNode, parent = text.parentElement;
		if (!text.data.trim() || !parent.checkVisibility()) continue;
		const clip = getComputedStyle(parent).overflowX === "hidden" ? parent.getBoundingClientRect().right : Infinity;
		range.selectNodeContents(text);
		for (const {left, right, top, bottom} of range.getClientRects()) boxes.push({text, left, right: Math.min(right, clip), top, bottom});
	}
	boxes.sort((a, b) => a.top - b.top);
	const found = [];
	boxes.forEach((a, k) => {
		for (let j = k + 1; j < boxes.length && boxes[j].top < a.bottom - 4; j++) {
			const b = boxes[j];
			if (a.text !== b.text && Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1) found.push(a.text.data + " | " + b.text.data);
		}
	});
	return found;
})()`

// checkScreens checks that a page fits each screen, and that none of its labels collide.
func (p tab) checkScreens(t *testing.T, name, url string) {
	t.Helper()
	for kind, screen := range map[string]screen{"desktop": desktop, "night": night, "phone": phone, "phone-night": phoneAtNight} {
		p.show(t, url, screen)
		widths := evaluate[struct{ Page, Screen int64 }](t, p, `({Page: document.documentElement.scrollWidth, Screen: innerWidth})`)
		if widths.Page > screen.width || widths.Screen != screen.width {
			t.Errorf("%s is %d pixels wide, in a window of %d, on a %s of %d", name, widths.Page, widths.Screen, kind, screen.width)
		}
		if collisions := evaluate[[]string](t, p, findCollisions); len(collisions) > 0 {
			t.Errorf("on a %s, %d labels of %s collide, such as %q", kind, len(collisions), name, collisions[:min(5, len(collisions))])
		}
		p.picture(t, name+"-"+kind, "body")
	}
}

// Without this test, a script that finds nothing would let all pages pass.
func TestCollisionsAreFound(t *testing.T) {
	p := openTab(t)
	p.show(t, `data:text/html,<svg><text x="10" y="20">06:00</text><text x="30" y="20">now</text></svg>`, desktop)
	if got := evaluate[[]string](t, p, findCollisions); len(got) != 1 {
		t.Errorf("got %q, want one collision", got)
	}
}
