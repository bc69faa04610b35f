package command

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/windrow-dev/windrow/queue"
)

// verb identifies the type of a command in the log. It is the command's index
// in verbs.
type verb uint8

// verbs lists all commands. Add new ones at the end. Never remove or move one,
// because existing logs contain its number.
var verbs = [...]struct {
	// blank creates an empty command.
	blank func() Command
	// newWork reports whether the command brings new work or new data. A server
	// with little free disk space refuses it, so that accepted work can finish.
	newWork bool
	// since is the first machine version that supports the command.
	since uint32
}{
	1:  {blank[Submit], true, FirstVersion},
	2:  {blank[Stage], true, FirstVersion},
	3:  {blank[SubmitStaged], true, FirstVersion},
	4:  {blank[Continue], false, FirstVersion},
	5:  {blank[OpenSession], false, FirstVersion},
	6:  {blank[EndSession], false, FirstVersion},
	7:  {blank[MarkSessionSilent], false, FirstVersion},
	8:  {blank[SetLimit], false, FirstVersion},
	9:  {blank[Complete], false, FirstVersion},
	10: {blank[HandBack], false, FirstVersion},
	11: {blank[Revoke], false, FirstVersion},
	12: {blank[PutDocument], true, FirstVersion},
	13: {blank[DeleteDocument], false, FirstVersion},
	14: {blank[Purge], false, FirstVersion},
	15: {blank[SetVersion], false, FirstVersion},
	16: {blank[ControlRun], false, FirstVersion},
	17: {blank[Decide], false, FirstVersion}, // part of a run that was accepted
	18: {blank[Fire], true, FirstVersion},
	19: {blank[ControlSchedule], false, FirstVersion},
	20: {blank[RecordDeliveries], false, FirstVersion},
	21: {blank[PingWebhook], true, FirstVersion},
	22: {blank[RevokeMany], false, FirstVersion},
	23: {blank[RequestNextTick], true, FirstVersion},
	24: {blank[SetNextTick], false, FirstVersion},
	25: {blank[StartRun], true, FirstVersion},
	26: {blank[ClearNodes], true, FirstVersion},
	27: {blank[Answer], true, FirstVersion}, // the nodes after it start
	28: {blank[ControlWorkflowRuns], false, FirstVersion},
	29: {blank[RecordAssetEvent], true, FirstVersion},
	30: {blank[SaveTaskCheckpoint], true, FirstVersion},
	31: {blank[NoteRun], true, FirstVersion},
	32: {blank[DeleteFinished], false, FirstVersion},
	33: {blank[SizeBlobs], false, FirstVersion}, // for blobs that were accepted
	34: {blank[PutModule], true, FirstVersion},
	35: {blank[PutWorkflow], true, FirstVersion},
	36: {blank[ChangeState], true, FirstVersion},
	37: {blank[AppendAudit], false, FirstVersion}, // the log has a limited size
	38: {blank[Reencrypt], false, FirstVersion},   // the documents stay as large as they are
	39: {blank[RevokeToken], false, FirstVersion},
	40: {blankAuthorized, false, FirstVersion}, // its command decides
	41: {blank[DismissFailures], false, FirstVersion},
	42: {blank[SaveRecord], false, FirstVersion}, // a running task needs it to finish
	43: {blank[SignalTask], true, FirstVersion},
}

func (*Submit) isCommand()              {}
func (*Stage) isCommand()               {}
func (*SubmitStaged) isCommand()        {}
func (*Continue) isCommand()            {}
func (*OpenSession) isCommand()         {}
func (*EndSession) isCommand()          {}
func (*MarkSessionSilent) isCommand()   {}
func (*SetLimit) isCommand()            {}
func (*Complete) isCommand()            {}
func (*HandBack) isCommand()            {}
func (*Revoke) isCommand()              {}
func (*PutDocument) isCommand()         {}
func (*DeleteDocument) isCommand()      {}
func (*Purge) isCommand()               {}
func (*SetVersion) isCommand()          {}
func (*ControlRun) isCommand()          {}
func (*Decide) isCommand()              {}
func (*Fire) isCommand()                {}
func (*ControlSchedule) isCommand()     {}
func (*RecordDeliveries) isCommand()    {}
func (*PingWebhook) isCommand()         {}
func (*RevokeMany) isCommand()          {}
func (*RequestNextTick) isCommand()     {}
func (*SetNextTick) isCommand()         {}
func (*StartRun) isCommand()            {}
func (*ClearNodes) isCommand()          {}
func (*Answer) isCommand()              {}
func (*ControlWorkflowRuns) isCommand() {}
func (*RecordAssetEvent) isCommand()    {}
func (*SaveTaskCheckpoint) isCommand()  {}
func (*NoteRun) isCommand()             {}
func (*DeleteFinished) isCommand()      {}
func (*SizeBlobs) isCommand()           {}
func (*PutModule) isCommand()           {}
func (*PutWorkflow) isCommand()         {}
func (*ChangeState) isCommand()         {}
func (*AppendAudit) isCommand()         {}
func (*Reencrypt) isCommand()           {}
func (*RevokeToken) isCommand()         {}
func (*Authorized) isCommand()          {}
func (*DismissFailures) isCommand()     {}
func (*SaveRecord) isCommand()          {}
func (*SignalTask) isCommand()          {}

func blankAuthorized() Command { return &Authorized{Command: &Continue{}} }

func blank[T any, C interface {
	*T
	Command
}]() Command {
	return C(new(T))
}

var verbByType = indexVerbs()

func indexVerbs() map[reflect.Type]verb {
	index := make(map[reflect.Type]verb, len(verbs))
	for v := 1; v < len(verbs); v++ {
		index[reflect.TypeOf(verbs[v].blank())] = verb(v)
	}
	return index
}

// verbOf returns the verb of a command.
func verbOf(c Command) verb {
	v, ok := verbByType[reflect.TypeOf(c)]
	if !ok {
		panic(fmt.Sprintf("%T has no verb: add it to verbs in cluster/command/verbs.go", c))
	}
	return v
}

// FirstVersion is the first version of the state machine.
const FirstVersion = 3

// Since returns the first machine version that supports a command. During an upgrade, an older
// server would stop at an unknown command or field. So a new field needs a case here.
func Since(c Command) uint32 {
	since := verbs[verbOf(c)].since
	if a, ok := c.(*Authorized); ok {
		return max(since, Since(a.Command))
	}
	return since
}

// controls lists the kinds of documents with which users control existing work.
// They can be changed even if the disk is nearly full: pausing a queue may
// help.
var controls = map[string]bool{KindQueue: true, KindPool: true, KindWorker: true, KindToken: true, KindNamespace: true, KindModuleStop: true}

// IsNewWork reports whether a command brings new work or new data.
func IsNewWork(c Command) bool {
	switch c := c.(type) {
	case *Authorized:
		return IsNewWork(c.Command)
	case *Submit: // an empty one only stores an idempotency key, for a request that may end work
		return len(c.Calls.List)+len(c.Runs) > 0
	case *PutDocument:
		return !controls[c.Kind] && c.Kind != KindRecordKey && (c.Kind != KindBackfill || c.IfVersion == 0) // later versions pause or cancel it
	case *ChangeState:
		return slices.ContainsFunc(c.Changes, func(x queue.StateChange) bool { return !x.Delete })
	}
	return verbs[verbOf(c)].newWork
}
