// Package reasons words the errors of form fields for visitors. A site may replace the text for each field and rule.
package reasons
