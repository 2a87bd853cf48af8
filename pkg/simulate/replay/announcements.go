package replay

// Announcement is the first start time that a waiting job was told, and what happened.
type Announcement struct {
	Job       string  `json:"job"`
	Announced Seconds `json:"announcedSeconds"` // until the start, from the time of the announcement
	Actual    Seconds `json:"actualSeconds"`
}

// Announcements compares the announced start times with what happened.
type Announcements struct {
	Jobs    int `json:"jobs"`    // that waited and were told a time
	Unknown int `json:"unknown"` // that waited and were told that it is not known

	// part of the jobs that waited as long as announced, give or take 20 %
	Within20 float64 `json:"within20Percent"`

	WithinTwice float64        `json:"withinFactorOfTwo"` // part of the jobs that waited between half and twice as long
	All         []Announcement `json:"all"`               // in the order of the starts
}

func newAnnouncements(all []Announcement, unknown int) Announcements {
	out := Announcements{Jobs: len(all), Unknown: unknown, All: all}
	if len(all) == 0 {
		return out
	}
	near, half := 0, 0
	for _, a := range all {
		if a.within(1.2) {
			near++
		}
		if a.within(2) {
			half++
		}
	}
	out.Within20, out.WithinTwice = float64(near)/float64(len(all)), float64(half)/float64(len(all))
	return out
}

// within reports whether the job waited as long as announced, up to a factor. Waits of less than a second count as one.
func (a Announcement) within(factor float64) bool {
	const second = 1e9
	announced, actual := max(float64(a.Announced), second), max(float64(a.Actual), second)
	return actual <= announced*factor && announced <= actual*factor
}
