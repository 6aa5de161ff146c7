package sdk_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// drawnQuestion is one question in edri's words and in DuckDB's.
type drawnQuestion struct {
	args []string // of the command line
	duck string
	// plain is true if the question follows the manual. Its answer must be right, and have no warning.
	// Any other question may be refused.
	plain bool
}

// phrase is a part of a question.
type phrase struct {
	edri, duck string
	plain      bool
}

// analyst draws one question about the orders of one writer, or of all writers if writer is empty.
type analyst struct {
	*rand.Rand
	orders []drawnOrder
	writer string
}

func drawQuestion(r *rand.Rand, orders []drawnOrder) drawnQuestion {
	a := analyst{r, orders, oneOf(r, "", oneOf(r, orderWriters...))}
	return oneOf(r, a.where, a.where, a.where, a.sql, a.sql, a.sql, a.sql, a.sql, a.inZone, a.inZone, a.inZone, a.ownDay)()
}

func (a analyst) pick(options ...string) string { return oneOf(a.Rand, options...) }

func (a analyst) column() string {
	return a.pick("quantity", "weight", "total", "total", "discount", "zip", "city", "due", "due", "placed", "placed")
}

func (a analyst) operator() string { return a.pick("<", "<=", ">", ">=", "=", "!=") }

func (a analyst) meetsDecimalStrings() bool { return a.writer == "" || a.writer == "python" }

func (a analyst) hasTimes() bool { return isImported(a.writer) }

// constant returns a value that a column has, sometimes with the wrong type.
func (a analyst) constant(column string) phrase {
	o := oneOf(a.Rand, a.orders...)
	mistyped := a.IntN(6) == 0
	switch column {
	case "due", "placed":
		layout := a.pick(time.DateOnly, "2006-01-02 15:04", time.DateTime, time.RFC3339, time.RFC3339Nano)
		text := o.Due.In(drawZone(a.Rand)).Format(layout)
		meant, _ := time.Parse(layout, text)
		return phrase{"'" + text + "'", duckTime(meant), true}
	case "city":
		return phrase{"'" + o.City + "'", "'" + o.City + "'", true}
	case "zip":
		if mistyped {
			return phrase{strings.TrimLeft(o.Zip, "0"), "'" + o.Zip + "'", false}
		}
		return phrase{"'" + o.Zip + "'", "'" + o.Zip + "'", true}
	}
	number := fmt.Sprint(map[string]any{"quantity": o.Quantity, "weight": o.Weight, "total": o.Total, "discount": 5}[column])
	if mistyped {
		return phrase{"'" + number + "'", number, false}
	}
	return phrase{number, number, true}
}

func (a analyst) where() drawnQuestion {
	c := a.condition(2)
	args := []string{"events", "count", "--type", a.orders[0].Type, "--where", c.edri}
	if a.writer != "" {
		args = append(args, "--stream", a.writer)
	}
	if a.IntN(2) == 0 {
		args = []string{"sql", "-o", "csv", "select count(*) from events('" + c.edri + "')" + a.scope()}
	}
	return drawnQuestion{args, "select count(*) from orders" + a.duckScope() + " and " + c.duck, c.plain}
}

// condition is in the where language, in which null is not equal to any value.
func (a analyst) condition(depth int) phrase {
	if depth > 0 && a.IntN(3) == 0 {
		left, right, join := a.condition(depth-1), a.condition(depth-1), a.pick(" and ", " or ", " and not ")
		return phrase{"(" + left.edri + join + right.edri + ")", "(" + left.duck + join + right.duck + ")", left.plain && right.plain}
	}
	column, operator := a.column(), a.operator()
	value, path := a.constant(column), "data."+column
	orders := strings.ContainsAny(operator, "<>")
	if orders && (column == "placed" || column == "due") && a.IntN(3) == 0 {
		value = phrase{"'1d'", duckTime(time.Now().Add(-24 * time.Hour)), true}
	}
	if _, err := time.Parse("'"+time.DateOnly+"'", value.edri); err == nil && (operator == "<=" || !orders) {
		value.plain = false // the analyst may mean the whole day, but a date means only its first moment
	}
	if column == "due" && value.edri != "'1d'" && !strings.Contains(value.edri, "T") {
		value.plain = false // without an offset, the analyst may mean the values' own days
	}
	switch {
	case column == "placed":
		path = "time"
	case a.IntN(15) == 0:
		path += "s"
		value.plain = false
	case !orders && (column == "due" || column == "total" && a.meetsDecimalStrings()), orders && column == "zip":
		value.plain = false
	}
	return phrase{
		path + " " + operator + " " + strings.ReplaceAll(value.edri, "'", `"`),
		fmt.Sprintf("coalesce(%s %s %s, %t)", column, operator, value.duck, operator == "!="), value.plain,
	}
}

func (a analyst) scope() string {
	return " where type = '" + a.orders[0].Type + "' and stream glob '" + a.writer + "*'"
}

func (a analyst) duckScope() string { return " where writer like '" + a.writer + "%'" }

// expression returns a column in SQL, written with care or without.
func (a analyst) expression(column string) phrase {
	raw := a.pick("data->>'"+column+"'", "json_extract(data, '$."+column+"')")
	careful := a.IntN(2) == 0
	switch {
	case column == "placed" && careful:
		return phrase{"_time", column, true}
	case column == "placed":
		return phrase{"time", column, a.hasTimes()}
	case column == "due" && careful:
		return phrase{"datetime(" + raw + ")", "date_trunc('second', due)", true}
	case column == "total" && careful:
		return phrase{"cast(" + raw + " as numeric)", column, true}
	}
	return phrase{raw, column, column != "due" && (column != "total" || !a.meetsDecimalStrings())}
}

func (a analyst) sql() drawnQuestion {
	column := a.column()
	x, q := a.expression(column), a.selection(column)
	table := a.pick("with t as (%s) ", "with t as materialized (%s) ", "create view t as %s; ", "create table t as %s; ",
		"create table t as %s; create index i on t(x); ")
	script := fmt.Sprintf(table, "select data->>'n' n, "+x.edri+" x from events"+a.scope()) + q.edri
	duck := "with t as (select n, " + x.duck + " x from orders" + a.duckScope() + ") " + q.duck
	args := []string{"sql", "-o", "csv", script}
	if column == "due" { // its offsets put some values on another day
		args = append(args, "--zone", "UTC")
	}
	return drawnQuestion{args, duck, x.plain && q.plain}
}

// selection asks a table t, which has the orders' numbers in n, and a column's values in x.
func (a analyst) selection(column string) phrase {
	same := func(sql string) phrase { return phrase{sql, sql, true} }
	first, second := a.constant(column), a.constant(column)
	filter := "select count(*), sum(n) from t where " +
		a.pick("x "+a.operator()+" %[1]s", "%[1]s "+a.operator()+" x", "x between %s and %s", "x in (%s, %s)")
	filtered := phrase{fmt.Sprintf(filter, first.edri, second.edri), fmt.Sprintf(filter, first.duck, second.duck), first.plain && second.plain}
	options := []phrase{filtered, filtered, filtered}
	exact := column != "placed" || a.hasTimes() // DuckDB knows the stamps only roughly
	if exact {
		options = append(options,
			same("select n from t order by x "+a.pick("asc", "desc")+" nulls last, n "+a.pick("", "limit 3")),
			same("select sum(n) from t where x = (select "+a.pick("min", "max")+"(x) from t)"),
			same(a.pick("select count(distinct x) from t", "select min(n), count(*) from t group by x order by 1")),
			same("select rank() over (order by x nulls first) from t order by n"),
			same("select count(*) from t a join t b on a.x "+a.operator()+" b.x and a.n < b.n and a.n % 12 = 0"))
	}
	switch column {
	case "zip":
	case "city":
		options = append(options, phrase{"select count(distinct casefold(x)) from t", "select count(distinct lower(x)) from t", true})
	case "due", "placed":
		const recent = "select count(*) from t where x > "
		week := recent + duckTime(time.Now().AddDate(0, 0, -7))
		options = append(options, phrase{recent + "datetime('now', '-7 days')", week, true}, phrase{recent + "datetime('now', '-1 week')", week, false})
		if exact {
			const span = "select epoch(max(x)) - epoch(min(x)) from t"
			options = append(options, same("select date(x), count(*) from t group by 1 order by 1"), phrase{"select max(x) - min(x) from t", span, false},
				phrase{"select max(unixepoch(x, 'subsec')) - min(unixepoch(x, 'subsec')) from t", span, true})
		}
	default:
		options = append(options, same("select sum(x), avg(x), max(x) - min(x), max(x / 2.0) from t"),
			same("select count(*) from t where x > (select avg(x) from t)"),
			phrase{
				"select median(x), percentile(x, 90), stddev_samp(x) from t",
				"select median(x::double), quantile_cont(x::double, 0.9), stddev_samp(x) from t", true,
			})
	}
	return oneOf(a.Rand, options...)
}
