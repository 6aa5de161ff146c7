package event

import "unicode/utf8"

// CheckEncoded fully checks an encoded event from a client, without allocating. It makes the checks
// of ScanHeader, and checks each attribute's rules and the limits. It refuses attributes that only
// the server may set. maxData is the maximum size of the data in bytes.
func CheckEncoded(b []byte, maxData int) (Header, error) {
	return CheckEncodedWithin(b, maxData, MaxStreamBytes)
}

// CheckEncodedWithin is like CheckEncoded, with maxStream instead of MaxStreamBytes. Clusters at
// feature level 1 use MaxNameBytes.
func CheckEncodedWithin(b []byte, maxData, maxStream int) (Header, error) {
	h := Header{}
	if err := h.check(b, maxData, maxStream); err != nil {
		return Header{}, err
	}
	return h, nil
}

func (h *Header) check(b []byte, maxData, maxStream int) *Error {
	c := checker{longest: maxStream}
	if err := h.scan(b, &c); err != nil {
		return err
	}
	return c.header(h, maxData)
}

// checker holds the attributes to their rules while an event is scanned.
type checker struct {
	// size is the encoded length of the attributes so far.
	size int
	// longest is the most bytes of id, source, subject and attributes that hold an id.
	longest int
	// text says that the data came as text_data.
	text bool
}

func (c *checker) attribute(a *attribute, encoded int) *Error {
	c.size += encoded
	if c.size > MaxAttributesBytes {
		return TooLarge("attributes in bytes", int64(c.size), MaxAttributesBytes)
	}
	if !isAttributeName(a.name) {
		return badAttributeName(a.name)
	}
	switch string(a.name) {
	case attrID, attrSource, attrType, attrSpecVersion, "data":
		return Errorf(CodeInvalid, "attribute %s: the name is reserved", a.name)
	case AttrStream, AttrPosition, AttrRevision, AttrStamp:
		return Errorf(CodeInvalid, "attribute %s: is set by the server alone", a.name)
	case attrSubject:
		return checkNameWithin(attrSubject, a.raw, c.longest)
	case attrDataContentType:
		return checkMediaType(a.raw)
	case attrDataSchema:
		return checkURI(attrDataSchema, a.raw)
	case AttrCorrelation, AttrCausation:
		return a.checkNameValue(c.longest)
	case AttrPartitionKey:
		return a.checkNameValue(MaxNameBytes)
	case AttrKind:
		return a.checkKind()
	default:
		return a.checkValue()
	}
}

// checkValue holds an extension's value to the rules of its type.
func (a *attribute) checkValue() *Error {
	switch a.kind {
	case ValueString:
		return checkText(a.name, a.raw)
	case ValueURI:
		return checkURI(a.name, a.raw)
	case ValueURIReference:
		return checkURIReference(a.name, a.raw)
	}
	return nil
}

func (a *attribute) checkNameValue(most int) *Error {
	if a.kind != ValueString {
		return Errorf(CodeInvalid, "%s: is of type %s, want string", a.name, a.kind)
	}
	return checkNameWithin(a.name, a.raw, most)
}

func (a *attribute) checkKind() *Error {
	if a.kind == ValueString {
		switch string(a.raw) {
		case KindNotification, KindRequest, KindResponse, KindTunnel:
			return nil
		}
	}
	return Errorf(CodeInvalid, "%s %s: not notification, request, response or tunnel", AttrKind, quote(a.raw))
}

// header checks the fields that are not in the attributes map.
func (c *checker) header(h *Header, maxData int) *Error {
	if len(h.Data) > maxData {
		return tooMuchData(len(h.Data), maxData)
	}
	if c.text && !utf8.Valid(h.Data) {
		return notUTF8("text_data", h.Data)
	}
	if err := checkNameWithin(attrID, h.ID, c.longest); err != nil {
		return err
	}
	if err := checkNameWithin(attrSource, h.Source, c.longest); err != nil {
		return err
	}
	if err := checkURIReference(attrSource, h.Source); err != nil {
		return err
	}
	return checkName(attrType, h.Type)
}

func badAttributeName[T text](name T) *Error {
	return Errorf(CodeInvalid, "attribute %s: a name consists of 1 to %d lower-case letters and digits", quote(name), MaxNameBytes)
}

func tooMuchData(size, limit int) *Error {
	return TooLarge("event data in bytes", int64(size), int64(limit))
}
