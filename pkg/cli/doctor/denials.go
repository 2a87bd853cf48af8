package doctor

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/capmgr/capmgr/deploy"
)

var (
	// denial extracts the action and the resource type from an AWS error message.
	denial = regexp.MustCompile(
		`not authorized to perform:? (\w+:\w+)(?: on resource: arn:(?:[^:\s]*:){4}([\w-]+))?`)
	statementID = regexp.MustCompile(`"Sid": "(\w+)"`)
)

// ExplainDenial names the action that AWS has denied, and the lines in capmgr's IAM policies that are meant to allow it. It
// returns "" if the error names no action.
func ExplainDenial(failure error) string {
	denied := denial.FindStringSubmatch(failure.Error())
	if denied == nil {
		return ""
	}
	action, kind := denied[1], denied[2]
	var places []string
	for _, policy := range []string{"read", "scale", "launch", "interruption"} {
		places = append(places, statementsFor("eks/iam/"+policy+"-policy.json", action, kind)...)
	}
	if kind != "" {
		action += " for the " + kind
	}
	if len(places) == 0 {
		return "AWS denies " + action + ", which no policy in deploy/eks/iam allows: add it to the role"
	}
	return "AWS denies " + action + ": the role must have, and the request must meet, " + strings.Join(places, " or ")
}

// statementsFor returns the places where a policy allows an action on a type of resource. It relies on each statement beginning
// with its ID.
func statementsFor(path, action, kind string) (places []string) {
	data, err := deploy.Policies.ReadFile(path)
	if err != nil {
		return nil
	}
	text := string(data)
	for _, at := range statementID.FindAllStringSubmatchIndex(text, -1) {
		statement, _, _ := strings.Cut(text[at[1]:], `"Sid"`)
		if strings.Contains(statement, `"`+action+`"`) &&
			(strings.Contains(statement, ":"+kind) || strings.Contains(statement, `"*"`)) {
			line := 1 + strings.Count(text[:at[0]], "\n")
			places = append(places, fmt.Sprintf("deploy/%s:%d (%s)", path, line, text[at[2]:at[3]]))
		}
	}
	return places
}
