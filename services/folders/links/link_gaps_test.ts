import assert from "node:assert/strict";
import { parseMountinfo } from "../../../servers/host/mounts/mount_table.ts";
import { spellingIn, spellingsOf } from "../spellings.ts";
import { backupNode } from "../../jobs/vaults/testing/backup_node.ts";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { CACHE_SIGNATURE } from "../sync/ignore/exclusions.ts";
import { linkedUserData, mountHasFiles } from "../sync/links/user_data.ts";

Deno.test("links to the user's files fail the check, and those to programs, caches and empty places do not", async () => {
  await using node = await backupNode();
  const { top } = node;
  node.make({
    "home/ada/.cache/": "",
    "srv/dotfiles/bash/bashrc": "alias",
    "srv/dotfiles/git/config": "[user]",
    "opt/script": "#!/bin/sh",
    "opt/library.so": "\x7fELF",
    "opt/.cache/wheel": "cached",
    "opt/tagged/CACHEDIR.TAG": "Signature: 8a477f597d28d172789f06886806bc55",
    "opt/empty/below/": "",
  });
  const link = (path: string, target: string) => Deno.symlinkSync(target, `${top}/home/ada/${path}`);
  Deno.chmodSync(`${top}/opt/script`, 0o755);
  for (const name of ["script", "library.so", ".cache/wheel", "tagged", "empty"]) {
    link(name.replace(/.*\//, ""), `${top}/opt/${name}`);
  }
  link("system", "/usr/share");
  link(".cache/inside", `${top}/opt`);
  await node.add(`${top}/home/ada`);
  assert.equal(await node.alarms(), "");
  for (const [name, hasFiles] of [["opt", true], ["opt/empty", false], ["opt/tagged", false]]) {
    assert.equal(await mountHasFiles(`${top}/${name}`, new Set()), hasFiles);
  }

  // As on a FAT disk.
  Deno.chmodSync(`${top}/srv/dotfiles/bash/bashrc`, 0o755);
  link(".bashrc", `${top}/srv/dotfiles/bash/bashrc`);
  link(".gitconfig", `${top}/srv/dotfiles/git/config`);
  assert.match(await node.alarms(), /\.bashrc .*\.gitconfig .*: lux9 vault add srv\/dotfiles VAULT$/);
  await node.add(`${top}/srv/dotfiles`);
  assert.equal(await node.alarms(), "");

  if (Deno.uid() !== 0) return;
  Deno.chownSync(`${top}/home/ada`, 1000, 1000);
  const onRootsDisk = () => linkedUserData(`${top}/srv`, `${top}/home/ada`, `${top}/home`, new Set());
  assert.equal(await onRootsDisk(), undefined);
  Deno.chownSync(`${top}/srv/dotfiles/git/config`, 1000, 1000);
  assert.equal(await onRootsDisk(), "directory");
});

Deno.test("a linked directory of links counts by their targets, and a tag above the backup hides no link", async () => {
  await inFolder(async (top) => {
    const home = `${top}/home`;
    for (const dir of ["home/build", "config", "dotfiles"]) {
      Deno.mkdirSync(`${top}/${dir}`, { recursive: true });
    }
    for (const file of ["home/inside", "dotfiles/init.lua"]) Deno.writeTextFileSync(`${top}/${file}`, "text");
    const dataAt = (target: string, dir = home) => linkedUserData(`${top}/${target}`, dir, home, new Set());
    for (const [name, target] of Object.entries({ a: "../home/inside", b: "/bin/sh", c: ".", d: "absent" })) {
      Deno.symlinkSync(target, `${top}/config/${name}`);
    }
    assert.equal(await dataAt("config"), undefined);
    Deno.symlinkSync("../dotfiles/init.lua", `${top}/config/init.lua`);
    assert.equal(await dataAt("config"), "directory");

    for (const dir of [home, `${home}/build`]) Deno.writeTextFileSync(`${dir}/CACHEDIR.TAG`, CACHE_SIGNATURE);
    assert.equal(await dataAt("dotfiles", `${home}/build`), undefined);
    assert.equal(await dataAt("dotfiles"), "directory");
  });
});

Deno.test("a directory is recognised at each path where a bind mount shows it", () => {
  const mounts = parseMountinfo(new TextEncoder().encode([
    "2 1 8:2 / /mnt/data rw - ext4 /dev/b rw",
    "1 0 8:1 / / rw - ext4 /dev/a rw",
    "3 1 8:2 /ada /home/ada rw - ext4 /dev/b rw",
    "4 3 0:9 / /home/ada/tmp rw - tmpfs none rw",
  ].join("\n")));
  assert.deepEqual(spellingsOf("/home/ada/x", mounts), ["/home/ada/x", "/mnt/data/ada/x"]);
  assert.deepEqual(spellingsOf("/mnt/data/ada/tmp", mounts), ["/mnt/data/ada/tmp"]);
  assert.equal(spellingIn("/home/ada", "/mnt/data/ada/x", mounts), "/home/ada/x");
  assert.equal(spellingIn("/home", "/mnt/data/ada/x", mounts), undefined);
});
