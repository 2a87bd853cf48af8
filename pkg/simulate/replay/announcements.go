package replay

// Announcement compares the first start time that was announced to a waiting job with its actual start.
type Announcement struct {
	Job string `json:"job"`
	// Announced and Actual are the waits from the time of the announcement until the start.
	Announced Seconds `json:"announcedSeconds"`
	Actual    Seconds `json:"actualSeconds"`
}

// Announcements compares the announced start times with what happened.
type Announcements struct {
	// Jobs counts the jobs that waited and were given a start time. Unknown counts the jobs that waited without one.
	Jobs    int `json:"jobs"`
	Unknown int `json:"unknown"`

	// Within20 is the fraction of the jobs that waited as long as announced, give or take 20%.
	Within20 float64 `json:"within20Percent"`

	// WithinTwice is the fraction of the jobs that waited between half and twice as long as announced.
	WithinTwice float64 `json:"withinFactorOfTwo"`
	// All is sorted by the actual wait.
	All []Announcement `json:"all"`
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

// within reports whether the announced and the actual wait differ by at most a factor. Waits of less than a second count as one second.
func (a Announcement) within(factor float64) bool {
	const second = 1e9
	announced, actual := max(float64(a.Announced), second), max(float64(a.Actual), second)
	return actual <= announced*factor && announced <= actual*factor
}
