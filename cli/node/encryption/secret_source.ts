/** The three sources of the secret that unlocks a home: a passphrase, a file and a command. */
import { Buffer } from "node:buffer";
import { withUserFolder } from "../../../node/users/mod.ts";
import { reasonOf, resolvePath } from "../../../os/mod.ts";
import { Exit } from "../../base/exit.ts";
import { progress } from "../../base/terminal/mod.ts";
import { readSecret } from "../../base/terminal/read_secret.ts";
import type { Secret, SecretSource } from "./key_file.ts";
import { readAtMost } from "../../../lib/io/read_at_most.ts";

const SECRET_BYTES_MAX = 64 * 1024;
const NEW_SECRET_BYTES_MIN = 8;
const TOO_LONG = `A passphrase or key has at most ${SECRET_BYTES_MAX} bytes`;

export interface KeyOptions {
  readonly keyFile?: string;
  readonly keyCommand?: string;
}

/** The source that the options name, if any. */
export function sourceIn({ keyFile, keyCommand }: KeyOptions): SecretSource | undefined {
  if (keyFile !== undefined && keyCommand !== undefined) {
    throw new Exit("usage", "Give a key file or a key command, not both");
  }
  if (keyFile !== undefined) return { by: "file", file: resolvePath(withUserFolder(keyFile)) };
  return keyCommand === undefined ? undefined : { by: "command", command: keyCommand };
}

/** On a terminal, a new passphrase is typed twice. */
export async function newSecret(options: KeyOptions): Promise<Secret> {
  const source = sourceIn(options) ?? { by: "passphrase" };
  const bytes = await secretFrom(source, "New passphrase: ");
  if (bytes.byteLength < NEW_SECRET_BYTES_MIN) {
    throw new Exit(
      "failed",
      `The ${
        source.by === "passphrase" ? "passphrase" : "key"
      } has ${bytes.byteLength} bytes, and needs at least ${NEW_SECRET_BYTES_MIN}`,
    );
  }
  const isTyped = source.by === "passphrase" && Deno.stdin.isTerminal();
  if (isTyped && Buffer.compare(bytes, await secretFrom(source, "Again: ")) !== 0) {
    throw new Exit("failed", "The two passphrases differ: nothing was changed");
  }
  return { source, bytes };
}

/** A last newline does not count, so all three sources can give the same secret. */
export async function secretFrom(source: SecretSource, prompt: string): Promise<Uint8Array> {
  switch (source.by) {
    case "passphrase":
      return Buffer.from(await askFor(prompt));
    case "file":
      try {
        return await bytesOf((await Deno.open(source.file)).readable);
      } catch (thrown) {
        throw new Exit(
          "failed",
          `The key file ${source.file} cannot be read (${reasonOf(thrown)}): name another with --key-file`,
        );
      }
    case "command":
      return await outputOf(source.command);
  }
}

let unreadLines: string[] = [];

/** Without a terminal, each question takes one line of the standard input. */
export async function askFor(prompt: string): Promise<string> {
  if (unreadLines.length === 0) {
    unreadLines = (await readSecret({ prompt, bytesMax: SECRET_BYTES_MAX, tooLong: TOO_LONG })).split(
      /\r?\n/,
    );
  }
  return unreadLines.shift()!;
}

/** The command keeps the terminal, as password managers ask there. */
async function outputOf(command: string): Promise<Uint8Array> {
  progress.end();
  const child = new Deno.Command("/bin/sh", { args: ["-c", command], cwd: "/", stdout: "piped" }).spawn();
  const bytes = await bytesOf(child.stdout);
  const { code } = await child.status;
  if (code !== 0) throw new Exit("failed", `The key command failed with exit code ${code}: ${command}`);
  return bytes;
}

async function bytesOf(stream: ReadableStream<Uint8Array>): Promise<Uint8Array> {
  const bytes = await readAtMost(stream, SECRET_BYTES_MAX);
  if (!bytes) throw new Exit("failed", TOO_LONG);
  return Buffer.from(Buffer.from(bytes).toString("latin1").replace(/\r?\n$/, ""), "latin1");
}
