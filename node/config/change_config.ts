import { join } from "node:path";
import { yamlText } from "../../yaml/mod.ts";
import { errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import { type Config, parseConfig } from "./config.ts";

/**
 * Writes the `lux9.yaml` of a home anew, as `edit` makes it of its text, and gives what it says then. Nothing is written where
 * `edit` gives undefined or what it gives is not valid. Where the file is a symbolic link, the file that it leads to changes.
 */
export function changeConfig(home: string, edit: (text: string) => string | undefined): Config | undefined {
  const file = placeOf(join(home, "lux9.yaml"));
  try {
    const before = textOf(file);
    const after = edit(before ?? "");
    if (after === undefined) return undefined;
    const config = parseConfig(after, file);
    const next = `${file}.${Deno.pid}.new`;
    try {
      write(next, after);
      if (before !== undefined) takeOver(file, next);
      Deno.renameSync(next, file);
    } finally {
      removeIfThere(next);
    }
    return config;
  } catch (thrown) {
    throw new NineError(errnoOf(thrown), `${file} cannot be changed: ${reasonOf(thrown)}`);
  }
}

function removeIfThere(path: string): void {
  try {
    Deno.removeSync(path);
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.NotFound)) throw thrown;
  }
}

function placeOf(file: string): string {
  try {
    return Deno.realPathSync(file);
  } catch {
    return file;
  }
}

function textOf(file: string): string | undefined {
  try {
    return yamlText(Deno.readFileSync(file));
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) return undefined;
    throw thrown;
  }
}

function write(path: string, text: string): void {
  using file = Deno.openSync(path, { write: true, create: true, truncate: true, mode: 0o600 });
  const bytes = new TextEncoder().encode(text);
  for (let done = 0; done < bytes.byteLength;) done += file.writeSync(bytes.subarray(done));
  file.syncSync();
}

/** It stays that of whose it was, and open to whom it was. */
function takeOver(from: string, to: string): void {
  const { mode, uid, gid } = Deno.statSync(from);
  const made = Deno.statSync(to);
  if (made.uid !== uid || made.gid !== gid) Deno.chownSync(to, uid, gid);
  if (mode !== null) Deno.chmodSync(to, mode & 0o777);
}
