/** The process that a node starts to bundle its program: `deno run build_process.ts FOLDER TEMPORARY_FOLDER`. It leads a process group. */
import { join } from "node:path";
import { exists, ignoreErrno, PROGRAM_ROOT, reasonOf } from "../../../os/mod.ts";
import { buildLocalModules } from "./local_modules.ts";

const [folder, temporary] = Deno.args;
Deno.env.set("TMPDIR", temporary);
// The node holds the other end, so even a killed node leaves no process behind.
Deno.stdin.read(new Uint8Array(1)).then(() => {
  try {
    Deno.removeSync(temporary, { recursive: true });
  } finally {
    Deno.kill(-Deno.pid, "SIGKILL");
  }
});
try {
  if (!await hasEdits()) await build();
  Deno.exit(0);
} catch (thrown) {
  console.log(reasonOf(thrown));
  Deno.exit(1);
}

async function build(): Promise<void> {
  // If memory runs out after all, the kernel kills this process first. A container may lack the file.
  await ignoreErrno(["ENOENT", "EACCES", "EROFS"], Deno.writeTextFile("/proc/self/oom_score_adj", "1000"));
  await buildLocalModules(PROGRAM_ROOT, folder);
}

/** A developer's next edit would make the build useless. Without git, nobody is likely to edit. */
async function hasEdits(): Promise<boolean> {
  if (!exists(join(PROGRAM_ROOT, ".git"))) return false;
  const args = ["--no-optional-locks", "status", "--porcelain", "--untracked-files=no"];
  const status = () => new Deno.Command("git", { args, cwd: PROGRAM_ROOT, stdin: "null" }).output();
  return Boolean((await ignoreErrno(["ENOENT"], Promise.try(status)))?.stdout.length);
}
