/** `lux9 restore` of a folder with a git repository. */
import assert from "node:assert/strict";
import { PROGRAM_ROOT } from "../../../os/mod.ts";
import { mustRun, which } from "../../interop/command.ts";
import { interopTest } from "../../interop/interop_test_case.ts";

interopTest(
  "restoring removed files beside git",
  which("git") ? undefined : "needs the package git",
  async (t) => {
    await using stack = new AsyncDisposableStack();
    const top = await Deno.makeTempDir({ prefix: "lux9-restore-" });
    stack.defer(() => Deno.remove(top, { recursive: true }));
    const cwd = `${top}/repo`;
    Deno.mkdirSync(cwd);
    const prelude = `export XDG_DATA_HOME='${top}/home' PATH='${PROGRAM_ROOT}':"$PATH"
export GIT_CONFIG_GLOBAL=/dev/null GIT_AUTHOR_NAME=a GIT_COMMITTER_NAME=a EMAIL=a@example.org\n`;
    const sh = (script: string): Promise<string> => mustRun("sh", ["-ec", prelude + script], { cwd });
    const branches = (): Promise<string> => sh("git show-ref; git log --oneline; ls .git");
    await sh("cd ..; lux9 up --detach");
    stack.defer(async () => void await sh("lux9 down"));
    await sh(
      `git init -q --template=; touch a; git add a; git commit -qm one; git rev-parse HEAD >.git/MERGE_HEAD
    touch $(seq 100); lux9 folder add . /data/repo
    git merge --abort; git commit -qm two --allow-empty; lux9 folder pause .; git commit -qm three --allow-empty
    git gc -q; lux9 folder resume .; lux9 folder scan .; git branch loose; rm a; lux9 folder scan .`,
    );
    const expected = await branches();

    await t.step("the list of losses leaves out git's own work", async () => {
      assert.doesNotMatch(await sh("lux9 restore"), /\.git\/(objects|refs|MERGE_HEAD)/);
    });

    await t.step("no old branch hides its packed successor, and no merge begins again", async () => {
      await sh("lux9 restore .; test -e a");
      assert.equal(await branches(), expected);
    });

    await t.step("a lock that git took through a mount stays removed", async () => {
      const lock = "/data/repo/.git/index.lock";
      await sh(`echo x | lux9 put - ${lock}; lux9 snapshot create data locked; lux9 rm ${lock}`);
      assert.doesNotMatch(await sh("lux9 restore; lux9 restore .; lux9 ls /data/repo/.git"), /index\.lock/);
    });

    await t.step("a file that the folder ignores is reported, as only the volume gets it", async () => {
      await sh(`echo one >env; lux9 folder scan .; echo two >env; lux9 folder scan .
      printf '%s\\n' env 'build/' '*.idx' >.lux9ignore; lux9 restore env --to build; test -f build`);
      for (const words of ["env --to old.idx", "env"]) {
        assert.match(await sh(`! lux9 restore ${words} 2>&1`), /Only the volume has .*lux9 get -r/);
      }
      assert.equal(await sh("lux9 get -r /data/repo/env env >&2; cat env"), "one\n");
    });

    await t.step("a removed repository gets the refs that it had last", async () => {
      await sh("rm -rf .git; lux9 restore .");
      assert.equal(await branches(), expected);
    });
  },
);
