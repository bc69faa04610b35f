// Paths and files of the mounted archives.
import { exists, file } from "_windrow";

const decoder = new TextDecoder();

/** Joins paths, and resolves . and .. in them. */
export function join(...parts) {
  const result = [];
  for (const part of parts.join("/").split("/")) {
    if (part === "..") result.pop();
    else if (part && part !== ".") result.push(part);
  }
  return "/" + result.join("/");
}

export const folderOf = (path) => path.slice(0, path.lastIndexOf("/")) || "/";
export const isFile = (path) => exists(path) === "file";

/** Returns the content of a file as text. */
export function read(path) {
  const content = file(path);
  if (!content) throw new Error(`${path}: there is no such file`);
  return decoder.decode(content);
}

const manifests = new Map();

/** Returns the package.json in a folder, or undefined. */
export function manifestIn(folder) {
  if (!manifests.has(folder)) {
    const path = join(folder, "package.json");
    let manifest;
    try {
      manifest = isFile(path) ? JSON.parse(read(path)) : undefined;
    } catch (error) {
      throw new Error(`${path}: ${error.message}`);
    }
    manifests.set(folder, manifest);
  }
  return manifests.get(folder);
}

/** Returns the folder of the package that a file belongs to. */
export function packageOf(path) {
  let folder = folderOf(path);
  while (folder !== "/" && !folder.endsWith("/node_modules") && !manifestIn(folder)) folder = folderOf(folder);
  return folder;
}
