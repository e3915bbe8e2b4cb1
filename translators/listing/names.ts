import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";

const NAME_BYTES_MAX = 255;

/** The names of a listed path. Like unzip, this drops a leading `/` and every `..`, so no member lies outside its tree. */
export function namesOf(path: string): string[] {
  const names: string[] = [];
  for (const name of path.split("/")) {
    if (name !== "" && name !== "." && name !== "..") names.push(fitting(name));
  }
  return names;
}

/** A name that is too long for Linux keeps its start and its end, with a hash between them. */
function fitting(listed: string): string {
  const name = withoutNul(listed).toWellFormed();
  if (name.length * 3 <= NAME_BYTES_MAX || Buffer.byteLength(name) <= NAME_BYTES_MAX) return name;
  const chars = [...name];
  const hash = createHash("sha256").update(name).digest("hex").slice(0, 16);
  return `${chars.slice(0, 48).join("")}~${hash}~${chars.slice(-10).join("")}`;
}

export function withoutNul(text: string): string {
  return text.includes("\0") ? text.replaceAll("\0", "%00") : text;
}
