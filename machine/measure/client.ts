/** The side of node and keeper in a measured boot. */
import type { BootLog } from "../../mesh/attestation/tpm/mod.ts";
import { NineError } from "../../os/mod.ts";
import { MEASURED_FILES, MEASURED_VARIABLE } from "../layout.ts";
import type { Program } from "./hash_program.ts";

export function isMeasuring(): boolean {
  return Deno.env.has(MEASURED_VARIABLE);
}

/** Resolves when the first process has extended the PCR. If it rejects, the program must not start. */
export async function measure(program: Program): Promise<void> {
  const connection = await Deno.connect({ transport: "unix", path: pathOf("socket") });
  await new Blob([JSON.stringify(program)]).stream().pipeTo(connection.writable, { preventClose: true });
  await connection.closeWrite();
  const answer = await new Response(connection.readable).text();
  if (answer !== "ok") {
    throw new NineError("EIO", `The ${program.kind} was not measured, so it does not start: ${answer}`);
  }
}

/** The first process extends no PCR while the log is held, so a quote made meanwhile matches it. */
export async function holdBootLog(): Promise<Disposable & { readonly log: BootLog } | undefined> {
  if (!isMeasuring()) return undefined;
  using stack = new DisposableStack();
  await stack.use(await Deno.open(pathOf("log"))).lock(false);
  const log: BootLog = JSON.parse(await Deno.readTextFile(pathOf("log")));
  return Object.assign(stack.move(), { log });
}

function pathOf(file: keyof typeof MEASURED_FILES): string {
  return `${Deno.env.get(MEASURED_VARIABLE)}/${MEASURED_FILES[file]}`;
}
