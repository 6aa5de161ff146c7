// Package errorwire writes and reads the bytes of message edri.v1.Error. Results that apply stores have them too.
package errorwire
