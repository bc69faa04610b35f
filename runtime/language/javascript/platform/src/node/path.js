import path from "path-browserify";

const { format } = path;

// The package does not add the dot of an extension.
path.format = (parts) => format({ ...parts, ext: parts.ext?.replace(/^(?=[^.])/, ".") });
delete path.win32; // is null

export default path;
