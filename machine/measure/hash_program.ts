import { z } from "zod";
import type { ProgramEvent } from "../../mesh/attestation/tpm/mod.ts";
import { hashFile, listFiles, releaseFacts, sha256 } from "../../node/releases/manifest/mod.ts";
import { isProgramFile, programOf } from "../../node/releases/program/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";

const PATH = z.string().startsWith("/");

/** A request to the first process. */
export const PROGRAM_REQUEST = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("release"), folder: PATH }),
  z.object({
    kind: z.enum(["server", "built-in"]),
    name: z.string().max(255),
    /** The command, the module, or the kind of a built-in server. */
    words: z.array(z.string()).readonly(),
    /** Files and folders. */
    code: z.array(PATH),
    /** Its DENO_DIR. */
    cache: PATH,
  }),
]);
export type Program = z.infer<typeof PROGRAM_REQUEST>;

/** Reads every file: a manifest or a digest on the disk could have been changed along with the code. */
export async function hashProgram(program: Program): Promise<ProgramEvent> {
  if (program.kind === "release") {
    const isSkipped = (path: string) => !isProgramFile(path) && path !== ".lux9" && path !== ".lux9/deno-dir";
    const { digest } = programOf(await listFiles(program.folder, isSkipped));
    return { kind: "release", name: (await releaseFacts(program.folder)).version, digest };
  }
  const { kind, name, words, code } = program;
  return { kind, name, digest: sha256(JSON.stringify([words, await Promise.all(code.map(hashesOf))])) };
}

async function hashesOf(path: string): Promise<string[]> {
  const real = await ignoreErrno(["ENOENT"], Deno.realPath(path));
  if (real === undefined) return [];
  const file = await hashFile(real);
  return file ? [file.sha256] : (await listFiles(real)).map(({ path, sha256 }) => `${sha256} ${path}`);
}
