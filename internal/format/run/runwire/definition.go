package runwire

import (
	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// DefinitionMessage converts a definition to its protobuf message.
func DefinitionMessage(d run.Definition) (*edriv1.DefineWorkflow, error) {
	m := &edriv1.DefineWorkflow{
		Name: d.Name, Version: d.Version, Description: d.Description,
		RetentionAge: int64(d.RetentionAge), RetentionCount: d.RetentionCount,
		Queue: declaredQueue(d.Queue), KeyAttribute: d.KeyAttribute,
	}
	for name, typ := range d.Attributes {
		t, ok := attributeTypes[typ]
		if !ok {
			return nil, event.Errorf(event.CodeInvalid, "attribute %s: there is no type %q", name, typ)
		}
		m.Attributes = append(m.Attributes, &edriv1.WorkflowAttribute{Name: name, Type: t})
	}
	return m, nil
}

// AttributeTypeOf returns the type of an attribute in a DefineWorkflow.
func AttributeTypeOf(m edriv1.WorkflowAttribute_Type) run.AttributeType {
	for typ, number := range attributeTypes {
		if number == m {
			return typ
		}
	}
	return ""
}

var attributeTypes = map[run.AttributeType]edriv1.WorkflowAttribute_Type{
	run.TypeString: edriv1.WorkflowAttribute_STRING, run.TypeNumber: edriv1.WorkflowAttribute_NUMBER,
	run.TypeBool: edriv1.WorkflowAttribute_BOOL, run.TypeTime: edriv1.WorkflowAttribute_TIME,
}

// Define registers a workflow's definition through the send callback.
//
// If the cluster still has a queue for the workflow and the code has none, Define sends a second message that
// removes the queue. The first message cannot do that, because clusters without support for queues would refuse it.
func Define(d run.Definition, send func(*edriv1.DefineWorkflow) (keptQueue bool, err error)) error {
	m, err := DefinitionMessage(d)
	if err != nil {
		return err
	}
	kept, err := send(m)
	if err == nil && kept {
		m.Queue = new(edriv1.DeclaredQueue)
		_, err = send(m)
	}
	return err
}
