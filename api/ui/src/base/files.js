// Files that tasks return as base64, and downloads.

// The first characters of files in base64, with their extensions.
const STARTS = {
  UEsDB: 'zip',
  JVBERi: 'pdf',
  iVBORw0KGgo: 'png',
  '/9j/': 'jpg',
  R0lGOD: 'gif',
  H4sI: 'gz',
  UEFSM: 'parquet',
};
// Office documents are zip files with these folders.
const FOLDERS = { 'xl/workbook': 'xlsx', 'word/document': 'docx', 'ppt/presentation': 'pptx' };
// Shorter texts are shown as they are: a known start can be a coincidence, and other ones can be keys or hashes.
const KNOWN = 100;
const UNKNOWN = 2000;
const TEXT = 24;

// Keys and hashes do not decode to lines of UTF-8 by chance.
function isText(content) {
  if (!content.includes('\n') || /[^\t\n\r -\xff]/.test(content)) return false;
  return !new TextDecoder().decode(Uint8Array.from(content, (c) => c.charCodeAt(0))).includes('\ufffd');
}

/** fileOf returns {extension, content} if a value is a file in base64. content has one character for each byte. */
export function fileOf(value) {
  if (typeof value !== 'string' || value.length < TEXT || value.length % 4 || /[^A-Za-z0-9+/=]/.test(value))
    return undefined;
  const kind = Object.entries(STARTS).find(([start]) => value.startsWith(start))?.[1];
  try {
    const content = atob(value);
    if (!kind && isText(content)) return { extension: 'txt', content };
    if (kind ? value.length < KNOWN : value.length < UNKNOWN || !/[+/]/.test(value)) return undefined;
    const office = kind === 'zip' && Object.entries(FOLDERS).find(([folder]) => content.includes(folder))?.[1];
    return { extension: office || (kind ?? 'bin'), content };
  } catch {
    return undefined; // it only looks like base64
  }
}

/** save lets the browser save a Blob as a file. */
export function save(name, blob) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(blob);
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}
