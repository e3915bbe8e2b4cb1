import assert from "node:assert/strict";
import { SCRATCH, splitGitPath, STATE } from "./git_layout.ts";

const REPOSITORIES = [
  "p/.git",
  "p.git",
  "p/.git/modules/lib/a",
  "p/.git/worktrees/w/modules/a",
  "p/.git/trees/w/inner/.git",
];
const USERS_FILES = [
  "p/Cargo.lock",
  "p/.git/TODO",
  "p/.git/notes.lock",
  "p/.git/hooks/Pipfile.lock",
  "p/.git/trees/w/Cargo.lock",
  "p/.git/trees/w/refs/a.lock",
  "p/.git/worktrees/w/Cargo.lock",
  "p/.git/worktrees/w/README",
  "p/.git/worktrees/w/index.html",
  "p/.git/worktrees/w/src/main.rs",
  "p/.git/modules/a/trees/w/yarn.lock",
  "p.git/worktrees/w/flake.lock",
  "p.git/logs/server.lock",
  "p.git/objects/tmp_model.obj",
];

function matches(names: RegExp, path: string): boolean {
  const git = splitGitPath(path);
  return git !== undefined && names.test(git.rest);
}

function inEachRepository(names: readonly string[]): string[] {
  return REPOSITORIES.flatMap((dir) => names.map((name) => `${dir}/${name}`));
}

Deno.test("git's locks and temporary files are scratch in every kind of repository", () => {
  const paths = inEachRepository([
    "index.lock",
    "HEAD.lock",
    "ORIG_HEAD.lock",
    "MERGE_RR.lock",
    "config.lock",
    "config.worktree.lock",
    "next-index-123.lock",
    "packed-refs.lock",
    "packed-refs.new",
    "shallow.lock",
    "gc.pid",
    "gc.log.lock",
    "info/sparse-checkout.lock",
    "sequencer/todo.lock",
    "refs/heads/a/b.lock",
    "logs/HEAD.lock",
    "logs/refs/heads/main.lock",
    "reftable/tables.list.lock",
    "objects/maintenance.lock",
    "objects/info/commit-graph.lock",
    "objects/info/commit-graphs/tmp_graph_abcdef",
    "objects/ab/tmp_obj_abcdef",
    "objects/tmp_objdir-incoming-abcdef",
    "objects/pack/tmp_pack_abcdef",
    "objects/pack/.tmp-1-pack-ab.pack",
    "worktrees/w/index.lock",
    "worktrees/w/refs/bisect/bad.lock",
  ]);
  assert.deepEqual(paths.filter((path) => !matches(SCRATCH, path)), []);
});

Deno.test("refs and the files of an unfinished command are state, and no scratch", () => {
  const paths = inEachRepository([
    "HEAD",
    "MERGE_HEAD",
    "COMMIT_EDITMSG",
    "refs/heads/main",
    "logs/HEAD",
    "rebase-merge/done",
    "worktrees/w",
    "worktrees/w/gitdir",
    "worktrees/w/locked",
    "worktrees/w/logs/HEAD",
  ]);
  assert.deepEqual(paths.filter((path) => !matches(STATE, path) || matches(SCRATCH, path)), []);
});

Deno.test("a user's files below .git are neither scratch nor state", () => {
  assert.deepEqual(USERS_FILES.filter((path) => matches(SCRATCH, path) || matches(STATE, path)), []);
});
