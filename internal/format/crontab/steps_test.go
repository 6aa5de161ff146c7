package crontab

import "testing"

func TestAStepMustFitItsField(t *testing.T) {
	t.Parallel()
	for expression, refused := range map[string]bool{
		"*/90 * * * *":      true,
		"0,5-59/61 * * * *": true,
		"0 */25 * * *":      true,
		"0 0 */32 * *":      true,
		"0 0 1 */13 *":      true,
		"0 0 * * */8":       true,
		"*/61 * * * * *":    true,
		"*/60 */24 * * *":   false,
		"0 */30 * * * *":    false,
		"0 0 */31 */12 */7": false,
		"@every 90m":        false,
		"":                  false,
	} {
		if err := CheckSteps(expression); (err != nil) != refused {
			t.Errorf("%q: got %v", expression, err)
		}
	}
}
