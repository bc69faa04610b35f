package command

// DocumentVersion names a version of a module or a workflow.
type DocumentVersion struct {
	Kind, Name string
	Version    uint32 // 0 for the newest
}

// Versions lists the code that a run keeps. If a name occurs twice, the first entry counts.
type Versions []DocumentVersion

// Of returns the version of a module or a workflow, or 0 if it is not in the list.
func (list Versions) Of(kind, name string) uint32 {
	for _, v := range list {
		if v.Kind == kind && v.Name == name {
			return v.Version
		}
	}
	return 0
}

// Write encodes the version.
func (v *DocumentVersion) Write(w *Writer) {
	w.String(v.Kind)
	w.String(v.Name)
	w.Uint(uint64(v.Version))
}

// Read decodes what Write has encoded.
func (v *DocumentVersion) Read(r *Reader) {
	v.Kind, v.Name, v.Version = r.String(), r.String(), r.Uint32()
}
