package replica

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/asset"
	"github.com/windrow-dev/windrow/workflow"
)

// A request can delete an asset after another one has read its number of events.
func TestAssetEvents_endAtADeletedEvent(t *testing.T) {
	r := newRig(t)
	name := workflow.AssetName{Namespace: "default", Name: "orders"}
	for range 2 {
		r.do(&command.RecordAssetEvent{Namespace: name.Namespace, Name: name.Name})
	}
	s := r.Store()
	s.Begin()
	s.Delete(asset.EventKey(name, asset.Place(1)))
	s.Applied(r.AppliedIndex()+1, 1, 0)
	if events, err := r.AssetEvents(name, 10); err != nil || len(events) != 1 || events[0].Number != 2 {
		t.Errorf("got %+v, %v", events, err)
	}
}
