/** The ways into a node's tree, behind one interface. */
import type { HttpRig } from "../http/rig.ts";
import { sh } from "../interop/fuse/rig.ts";
import { LAUNCHER } from "../../os/mod.ts";

export type Client = "mount" | "9pfuse" | "v9fs" | "commands" | "HTTP";

/** Paths are those of the tree. A function rejects if its user would see an error, and is absent if the way lacks it. */
export interface Way {
  readonly client: Client;
  read(path: string): Promise<string>;
  /** As a shell's `>`, with one write call. */
  write(path: string, text: string): Promise<unknown>;
  /** The same by a writer whose buffer is smaller than the text. */
  writeInPieces(path: string, text: string): Promise<unknown>;
  remove(path: string): Promise<unknown>;
  /** A `>` and then a `>>`. */
  writeAndAppend?(path: string, first: string, second: string): Promise<unknown>;
  truncate?(path: string, size: number): Promise<unknown>;
  rename?(path: string, newPath: string): Promise<unknown>;
  /** The contents of a file in an archive of it. */
  pack?(path: string): Promise<string>;
  /** Runs a script in the tree's root. */
  shell?(script: string): Promise<string>;
}

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** Ordinary programs. `shell` runs a script at the top of a mount, with a scratch folder in $T. */
export function mountedWay(client: Client, shell: (script: string) => Promise<string>): Way {
  return {
    client,
    shell,
    read: (path) => shell(`cat .${path}`),
    write: (path, text) =>
      shell(`printf %s ${quoted(text)} >$T/text; dd if=$T/text of=.${path} bs=1M status=none`),
    writeInPieces: (path, text) => shell(`bash -c 'printf %s "$0" >.${path}' ${quoted(text)}`),
    remove: (path) => shell(`rm .${path}`),
    writeAndAppend: (path, first, second) =>
      shell(`printf %s ${quoted(first)} >.${path}; printf %s ${quoted(second)} >>.${path}`),
    truncate: (path, size) => shell(`truncate -s ${size} .${path}`),
    rename: (path, newPath) => shell(`mv .${path} .${newPath}`),
    pack: (path) => shell(`tar -b 8 -cf $T/tar .${path}; tar -xOf $T/tar`),
  };
}

export function commandsWay(home: string): Way {
  const run = (script: string, ...words: string[]) =>
    sh(`lux9() { ${quoted(LAUNCHER)} --home ${quoted(home)} "$@"; }; ${script}`, ...words);
  return {
    client: "commands",
    read: (path) => run('lux9 cat "$1"', path),
    write: (path, text) => run('printf %s "$2" | lux9 put - "$1"', path, text),
    // The second piece comes when the first has left the pipe, after a pause that put takes for a stream's.
    writeInPieces: (path, text) =>
      run(
        `python3 -c 'import fcntl, os, sys, termios, time
text = sys.argv[1].encode(); os.write(1, text[:5000]); end = time.time() + 60
while any(fcntl.ioctl(1, termios.FIONREAD, bytes(4))) and time.time() < end: time.sleep(0.02)
time.sleep(0.3); os.write(1, text[5000:])' "$2" | lux9 put - "$1"`,
        path,
        text,
      ),
    remove: (path) => run('lux9 rm "$1"', path),
    rename: (path, newPath) => run('lux9 mv "$1" "$2"', path, newPath),
  };
}

/** `prefix` leads to the files of the API or of WebDAV. */
export function httpWay(rig: HttpRig, prefix: string): Way {
  async function request(method: string, path: string, body?: BodyInit): Promise<string> {
    const response = await rig.fetch(prefix + path, { method, body });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return text;
  }
  const pieces = (text: string) => [text.slice(0, 5000), text.slice(5000)];
  return {
    client: "HTTP",
    read: (path) => request("GET", path),
    write: (path, text) => request("PUT", path, text),
    writeInPieces: (path, text) =>
      request("PUT", path, ReadableStream.from(pieces(text)).pipeThrough(new TextEncoderStream())),
    remove: (path) => request("DELETE", path),
  };
}
