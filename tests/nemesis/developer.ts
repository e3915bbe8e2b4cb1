/** A user who runs git and SQLite in a directory of their own in a synced folder. */
import type { ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import { statIfThere } from "../../os/mod.ts";
import type { Random } from "../fuzz/random.ts";
import { type CommandResult, run } from "../interop/command.ts";
import { within } from "../support/slowness.ts";
import { Ledger, treeIn } from "./ledger.ts";
import type { Machine } from "./machine.ts";

const WORK = { commit: 4, rebase: 1, gc: 1, insert: 5, checkpoint: 1, close: 2, insertShared: 2, build: 1 };
const GIT = {
  GIT_CONFIG_GLOBAL: "/dev/null",
  GIT_CONFIG_NOSYSTEM: "1",
  GIT_OPTIONAL_LOCKS: "0",
  GIT_AUTHOR_NAME: "a",
  GIT_AUTHOR_EMAIL: "a@example.org",
  GIT_COMMITTER_NAME: "a",
  GIT_COMMITTER_EMAIL: "a@example.org",
};
/** After a full disk, the first lines also clear away a command that stopped halfway. */
const ON_MAIN = "cd repo; rm -rf .git/rebase-merge; git checkout -qf main;";
const COMMIT = 'echo "$0" > "file-$1"; git add .; git commit -qm "$0";';
const SCRIPTS = {
  commit: ON_MAIN + COMMIT,
  rebase:
    `${ON_MAIN} git checkout -qB topic; ${COMMIT} git rebase -qf main; git checkout -q main; git merge -q topic; git branch -qd topic`,
  gc: "git -C repo gc -q --prune=now",
  build: 'mkdir -p cache; echo "$0" > "cache/$1"; echo "$0" > main.o',
};
const SQL_MS = 60_000;

export class Developer {
  readonly #rows = new Ledger();
  /** The subjects of the commits that git has acknowledged. */
  readonly #commits: string[] = [];
  #sqlite: { readonly process: ChildProcess; readonly lines: AsyncIterator<string> } | undefined;
  #count = 0;

  constructor(readonly machine: Machine, readonly random: Random) {}

  async begin(): Promise<void> {
    await Deno.mkdir(this.#own);
    const { code, stderr } = await this.#shell(
      `${SCRIPTS.build}; git init -qb main --template= repo; cd repo; ${COMMIT}`,
      "first",
      0,
    );
    if (code !== 0) throw new Error(stderr);
  }

  /** Does one step, which may fail on a full disk. `shared` has the rows of the database that all write to. */
  async work(shared: Ledger): Promise<string> {
    const { name, projects } = this.machine;
    const kind = this.random.weighted(WORK);
    const file = this.random.below(4);
    const word = `${name}-${++this.#count}`;
    const insert = `PRAGMA journal_mode=wal; CREATE TABLE IF NOT EXISTS words(word PRIMARY KEY, pad);
      INSERT INTO words VALUES('${word}', randomblob(1000));`;
    let isDone = true;
    if (kind === "close") await this.close();
    else if (kind === "checkpoint") isDone = await this.#sql("PRAGMA wal_checkpoint(TRUNCATE);");
    else if (kind === "insert") {
      isDone = await this.#sql(insert);
      if (isDone) this.#rows.insert(name, "app.db", word);
    } else if (kind === "insertShared") {
      isDone = (await run("sqlite3", ["-bail", `${projects}/shared/all.db`, insert])).code === 0;
      if (isDone) shared.insert(name, "all.db", word);
    } else {
      isDone = (await this.#shell(SCRIPTS[kind], word, file)).code === 0;
      if (isDone && (kind === "commit" || kind === "rebase")) this.#commits.push(word);
    }
    return `${word}: ${kind} ${isDone ? "done" : "failed"}`;
  }

  /** Compares this user's directory with its copy below `root`, by diff and by the programs. It changes neither. */
  async problemsIn(root: string, { withDiff = true } = {}): Promise<string[]> {
    const copy = `${root}/${this.machine.name}`;
    const local = ["*.o", "cache", "*-shm", "*.lock", "tmp_*", ".tmp-*", "gc.pid"].flatMap((
      glob,
    ) => ["-x", glob]);
    // An empty WAL has no commits, and need not travel.
    if (statIfThere(`${this.#own}/app.db-wal`)?.size === 0) local.push("-x", "*-wal");
    const git = (...words: string[]) =>
      run("git", ["--git-dir", `${copy}/repo/.git`, ...words], { env: GIT });
    // After a crash, a branch may have become a conflict file, which is a branch too.
    const log = await git("log", "--format=%s", "--branches");
    const results = [
      log,
      await git("fsck", "--full", "--no-dangling"),
      ...withDiff ? [await run("diff", ["-rq", ...local, this.#own, copy])] : [],
    ];
    const tree = treeIn(copy);
    const subjects = new Set(log.stdout.split("\n"));
    return [
      ...results.flatMap(({ code, stdout, stderr }) => code === 0 ? [] : [stdout + stderr]),
      ...this.#commits.filter((subject) => !subjects.has(subject)).map((subject) =>
        `No branch has the commit ${subject}`
      ),
      ...this.#rows.damage(tree),
      ...this.#rows.lost(tree).values(),
      ...tree.keys().filter((path) => copy !== this.#own && /\.o$|^cache\//.test(path)).map((path) =>
        `${path} is ignored, and was copied`
      ),
    ].map((problem) => `${copy}: ${problem}`);
  }

  async close(): Promise<void> {
    if (this.#sqlite) await this.#sql(".quit");
  }

  get #own(): string {
    return `${this.machine.projects}/${this.machine.name}`;
  }

  #shell(script: string, word: string, file: number): Promise<CommandResult> {
    return run("sh", ["-ec", script, word, `${file}`], { cwd: this.#own, env: GIT });
  }

  /** The database stays open, with its commits in the WAL. At an error, SQLite exits. */
  async #sql(text: string): Promise<boolean> {
    if (this.#sqlite === undefined) {
      const process = this.machine.spawn("sqlite3", "-bail", `${this.#own}/app.db`);
      this.#sqlite = { process, lines: createInterface({ input: process.stdout! })[Symbol.asyncIterator]() };
    }
    this.#sqlite.process.stdin!.write(`${text}\nSELECT 'done';\n`);
    for (;;) {
      const line = await within(SQL_MS, this.#sqlite.lines.next());
      if (line === undefined) throw new Error(`On ${this.machine.name} SQLite hangs: ${text}`);
      if (line.value === "done") return true;
      if (line.done) break;
    }
    this.#sqlite = undefined;
    return false;
  }
}
