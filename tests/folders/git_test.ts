/** git repositories in plain folders. Two folders on one path stand for two nodes. */
import assert from "node:assert/strict";
import { O } from "../../9p/mod.ts";
import { exists } from "../../os/mod.ts";
import { mustRun, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { FolderNode, numbered, settle, type SyncedFolder } from "./synced_folder.ts";
import { IS_SHORT } from "../support/form.ts";

const PRELUDE = `export GIT_CONFIG_GLOBAL=/dev/null GIT_OPTIONAL_LOCKS=0 GIT_EDITOR=true
export GIT_AUTHOR_NAME=a GIT_COMMITTER_NAME=a EMAIL=a@example.org
commit() { echo "$1" >"\${2:-$1}"; git add .; git commit -qm "$1"; }
`;

async function sh(f: SyncedFolder, script: string): Promise<string> {
  return (await mustRun("sh", ["-ec", PRELUDE + script], { cwd: f.at("repo") })).trim();
}

interopTest(
  "git repositories in plain folders",
  which("git") ? undefined : "needs the package git",
  async (t) => {
    await using lab = await FolderNode.start();
    async function pair(files = {}): Promise<[SyncedFolder, SyncedFolder]> {
      const f = lab.folder({ ...numbered(12, "repo/"), ...files });
      await sh(f, "git init -q -b main --template=; commit first");
      return [await f.add(), await lab.folder({}, f.path).add()];
    }
    async function agree(f: SyncedFolder, g: SyncedFolder): Promise<void> {
      await settle(f, g);
      const look = "git fsck --no-dangling 2>&1; git log --oneline; git show-ref; git status -uno";
      assert.equal(await sh(g, look), await sh(f, look));
    }

    await t.step("gc is no large deletion, and the loss of objects or of the repository is", async () => {
      const [f, g] = await pair();
      for (const loss of ["rm -r .git/objects/??", "find .git -type f -delete"]) {
        assert.equal((await f.whilePaused(() => sh(f, loss))).state, "held");
        await f.order("revert");
        await agree(f, g);
      }
      await sh(f, "commit second; git gc -q");
      await agree(f, g);
      assert.deepEqual([(await f.status()).state, (await g.status()).state], ["synced", "synced"]);
    });

    await t.step("checkout, rebase, merge, stash and gc pass a held deletion", async () => {
      const [f, g] = await pair(numbered(60, "old/"));
      Deno.removeSync(f.at("old"), { recursive: true });
      for (
        const script of [
          "git branch topic; commit ours first; git checkout -q topic; commit theirs first; ! git rebase main",
          "git rebase --abort; ! git merge main",
          "commit merged first; echo more >first; git stash",
          "git stash pop; commit last; git branch -D main; git gc -q --prune=now",
        ]
      ) {
        await sh(f, script);
        await agree(f, g);
      }
      assert.equal((await f.status()).state, "held");
    });

    await t.step("rules for names leave out no pack and no branch, and rules for paths do", async () => {
      const [f, g] = await pair({ ".lux9ignore": "*.idx\nbuild\nrepo/.git/refs/heads/private\n" });
      await sh(f, "git gc -q; git checkout -qb build; git branch private");
      await settle(f, g);
      assert.equal(await sh(g, "git fsck; git branch | xargs"), "* build main");
    });

    await t.step("rules for names leave out no directory of objects, refs or stashes", async () => {
      const [f, g] = await pair({ ".lux9ignore": "logs\nobjects/\nrefs/\n/bare.git/logs\n" });
      await sh(f, "for n in 1 2; do echo $n >first; git stash -q; done");
      await sh(f, "git clone -q --bare --no-local --template= . ../bare.git; mkdir logs ../bare.git/logs");
      await settle(f, g);
      assert.equal(await sh(g, "git -C ../bare.git fsck; git stash list | wc -l"), "2");
      assert.ok(!exists(g.at("repo/logs")) && !exists(g.at("bare.git/logs")));
    });

    await t.step("locks stay on their node", async () => {
      const [f, g] = await pair();
      await sh(
        f,
        "git worktree add -q .git/trees/feature; touch .git/trees/feature/Cargo.lock; " +
          "git clone -q --bare --no-local --template= . ../bare.git; touch .git/index.lock ../bare.git/refs/heads/main.lock yarn.lock",
      );
      await f.put("repo/.git/HEAD.lock", "");
      await settle(f, g);
      await sh(g, "commit second; git push -q ../bare.git main");
      assert.ok(exists(g.at("repo/yarn.lock")));
      assert.ok(exists(g.at("repo/.git/trees/feature/Cargo.lock")));
    });

    if (IS_SHORT) return;

    await t.step("branches and deletions wait for a pack that cannot be copied yet", async () => {
      const [f, g] = await pair();
      await g.order("pause");
      const pack = await sh(f, "commit second; git gc -q; ls .git/objects/pack/*.pack");
      await f.order("wait");
      {
        await lab.node.client.setattr(`${f.path}/repo/${pack}`, { mode: 0o644 });
        await using unfinished = await lab.node.client.open(`${f.path}/repo/${pack}`, O.WRONLY);
        await unfinished.write(0, new TextEncoder().encode("PACK"));
        await g.order("resume");
        assert.equal((await g.order("wait")).state, "incomplete");
        assert.equal(await sh(g, "git fsck --no-dangling; git log --format=%s"), "first");
      }
      await agree(f, g);
    });

    await t.step("a gc that prunes the parent of another node's commit is undone", async () => {
      const [f, g] = await pair();
      await g.whilePaused(async () => {
        await sh(
          f,
          "git commit -q --amend -m other; git reflog expire --expire=now --all; git gc -q --prune=now",
        );
        await sh(g, "commit b");
        await f.order("wait");
      });
      await agree(f, g);
      await sh(f, "git gc -q --prune=now");
      await agree(f, g);
      assert.match(await sh(g, "git count-objects"), /^0 objects/);
    });

    await t.step("stashes that were made apart are all listed", async () => {
      const [f, g] = await pair();
      await g.whilePaused(async () => {
        await sh(f, "echo a >first; git stash -q");
        await sh(g, "for text in b c; do echo $text >first; git stash -q; done");
        await f.order("wait");
      });
      await agree(f, g);
      const popAll = "while git stash pop -q 2>/dev/null; do cat first; git checkout -q first; done | xargs";
      assert.equal(await sh(f, popAll), "a c b");
    });

    await t.step(
      "without reflogs, a commit that gc has packed stays on a branch, and gc alone makes none",
      async () => {
        for (
          const [here, there, subjects, branches] of [
            ["commit a; git gc -q", "commit b", "a b first", "2"],
            ["commit a", "commit b; git gc -q", "a b first", "2"],
            ["git gc -q", "commit b", "b first", "1"],
          ]
        ) {
          const [f, g] = await pair();
          await sh(f, "git config core.logAllRefUpdates false; rm -r .git/logs");
          await settle(f, g);
          await g.whilePaused(async () => {
            await sh(f, here);
            await sh(g, there);
            await f.order("wait");
          });
          await agree(f, g);
          assert.equal(await sh(f, "git log --branches --format=%s | sort | xargs"), subjects);
          assert.equal(await sh(f, "git branch | wc -l"), branches);
        }
      },
    );

    await t.step("commits that were made apart all stay on a branch", async () => {
      for (
        const [here, there] of [
          ["commit a", "commit b"],
          ["commit a; git gc -q", "commit b"],
          ["commit a", "commit b; git gc -q"],
          ["commit a; git gc -q", "commit b; git checkout -qb new/topic; git gc -q"],
        ]
      ) {
        const [f, g] = await pair();
        await g.whilePaused(async () => {
          await sh(f, here);
          await sh(g, there);
          await f.order("wait");
        });
        await agree(f, g);
        await sh(g, "git gc -q --prune=now; commit c");
        await agree(g, f);
        assert.equal(await sh(f, "git log --branches --format=%s | sort | xargs"), "a b c first");
      }
    });
  },
);
