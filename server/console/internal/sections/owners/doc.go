// Package owners is the console's page that shows and erases all data of one person or tenant.
package owners
