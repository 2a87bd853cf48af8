package fakedashboard

import (
	"context"
	"fmt"
	"net/http"
)

// Client calls the API of a dashboard.
type Client struct {
	URL  string
	HTTP *http.Client
}

// StopJob stops a job like `ray job stop`.
func (c Client) StopJob(ctx context.Context, id string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.URL+"/api/jobs/"+id+"/stop", nil)
	if err != nil {
		return fmt.Errorf("stop job %s: %w", id, err)
	}
	resp, err := c.HTTP.Do(req)
	if err != nil {
		return fmt.Errorf("stop job %s: %w", id, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("stop job %s: %s", id, resp.Status)
	}
	return nil
}
