/** Uses databases through the program sqlite3. In the node's own process, the engine's reads would end SQLite's locks. */
import assert from "node:assert/strict";
import { mustRun } from "../interop/command.ts";

export const CREATE = "create table t(body); create index i on t(body);";

export function add(rows: number): string {
  return `insert into t select hex(randomblob(100)) from generate_series(1, ${rows});`;
}

export function sql(file: string, statements: string): Promise<string> {
  return mustRun("sqlite3", [file, statements]);
}

/** Unless it has quit, it ends by SIGKILL, and so leaves its journals behind. */
export class Connection implements AsyncDisposable {
  readonly #child: Deno.ChildProcess;
  #hasQuit = false;

  constructor(file: string) {
    this.#child = new Deno.Command("sqlite3", { args: ["-bail", file], stdin: "piped", stdout: "piped" })
      .spawn();
  }

  async run(statements: string): Promise<void> {
    await new Blob([`${statements}\nselect '#';\n`]).stream().pipeTo(this.#child.stdin, {
      preventClose: true,
    });
    for await (const bytes of this.#child.stdout.values({ preventCancel: true })) {
      if (new TextDecoder().decode(bytes).includes("#")) return;
    }
    assert.fail(`sqlite3 has refused: ${statements}`);
  }

  /** Closes the database in order, which removes the journals if no other program has it open. */
  async quit(): Promise<void> {
    await new Blob([".quit\n"]).stream().pipeTo(this.#child.stdin, { preventClose: true });
    await this.#child.status;
    this.#hasQuit = true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#hasQuit) this.#child.kill("SIGKILL");
    await this.#child.status;
    await Promise.all([this.#child.stdin.close(), this.#child.stdout.cancel()]);
  }
}

export async function crash(file: string, statements: string): Promise<void> {
  await using connection = new Connection(file);
  await connection.run(statements);
}

/** Checks a copy of each database `db*` in a directory, and returns their numbers of rows in rising order. */
export async function rowsIn(dir: string): Promise<number[]> {
  const copy = Deno.makeTempDirSync();
  try {
    await mustRun("cp", ["-r", `${dir}/.`, copy]);
    const counts: number[] = [];
    for (const { name } of [...Deno.readDirSync(copy)]) {
      if (!name.startsWith("db") || /-(wal|shm|journal)/.test(name)) continue;
      const [check, count] = (await sql(`${copy}/${name}`, "pragma integrity_check; select count(*) from t"))
        .split("\n");
      assert.equal(check, "ok", name);
      counts.push(Number(count));
    }
    return counts.sort((a, b) => a - b);
  } finally {
    Deno.removeSync(copy, { recursive: true });
  }
}
