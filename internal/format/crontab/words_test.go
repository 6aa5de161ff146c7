package crontab

import "testing"

func TestWordsSayWhenAnExpressionFires(t *testing.T) {
	for text, want := range map[string]string{
		"* * * * *":          "every minute",
		"*/15 * * * 1-7":     "every 15 minutes",
		"*/25 * * * *":       "at minutes 0, 25 and 50 of every hour", // the last gap is shorter
		"*/10 9-17 * * 1-5":  "every 10 minutes from 09:00 to 17:59 on Monday to Friday",
		"* 0,1,22,23 * * *":  "every minute from 00:00 to 01:59 and from 22:00 to 23:59",
		"5,35 */6 * * *":     "at minutes 5 and 35 of hours 0, 6, 12 and 18",
		"@hourly":            "every hour",
		"20 */2 * * *":       "every 2 hours at minute 20",
		"30 9-17 * * *":      "every hour from 09:30 to 17:30",
		"0 */5 * * *":        "every day at 00:00, 05:00, 10:00, 15:00 and 20:00",
		"0 7 * * *":          "every day at 07:00",
		"0 7,19 * * sat-sun": "at 07:00 and 19:00 on Saturday and Sunday",
		"0 7 * * 7":          "at 07:00 on Sunday",
		"0 0 1,15 * *":       "at 00:00 on days 1 and 15 of the month",
		"0 0 13 * 5":         "at 00:00 on day 13 of the month and also on Friday",
		"0 0 13 * 0-6":       "every day at 00:00",
		"0 0 1-31 * 5":       "every day at 00:00",
		"0 6 * 6-8,12 *":     "every day at 06:00 in June to August and December",
		"@yearly":            "at 00:00 on day 1 of the month in January",
		"*/10 * * * * *":     "every 10 seconds",
		"5 * * * * *":        "at second 5 of every minute",
		"*/10 0 * * * *":     "every 10 seconds of minute 0 of every hour",
		"30 0 7 * * ?":       "every day at 07:00:30",
		"no expression":      "no expression",
	} {
		if got := Words(text); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
