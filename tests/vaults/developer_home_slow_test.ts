/** The check must not cry wolf on a home that real programs have made, and are still writing to. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Background } from "../net/background.ts";
import { inFolder, lux9 } from "../support/lux9_command.ts";
import { eventually } from "../support/slowness.ts";
import { shellIn } from "./backup_folders/files.ts";
import { startNode } from "./vault_node.ts";

const PAGE = `<script>
  const opening = indexedDB.open("notes");
  opening.onupgradeneeded = () => opening.result.createObjectStore("all", { autoIncrement: true });
  opening.onsuccess = () => setInterval(() => {
    localStorage.time = Date.now();
    opening.result.transaction("all", "readwrite").objectStore("all").add("note");
    location.hash = Date.now();
  }, 500);
</script>`;

const CHROMIUM =
  "chromium --headless --disable-gpu --disable-quic --no-first-run --disable-background-networking " +
  "--disable-component-update --disable-sync --no-sandbox";

const program = ["chromium", "python3", "git", "unshare"].find((name) => which(name) === undefined);
const missing = Deno.uid() === 0
  ? program && `needs ${program}`
  : "needs root, for the browser's network namespace";

interopTest(
  "a developer's home passes the check after one decision, ten times of ten",
  missing,
  () =>
    inFolder(async (top) => {
      const ada = `${top}/home/ada`;
      const sh = shellIn(top);
      Deno.writeTextFileSync(`${top}/page.html`, PAGE);
      sh(`export HOME=${ada}; mkdir -p $HOME/.config $HOME/bin srv/dotfiles/bash srv/dotfiles/nvim
      cd srv/dotfiles; printf '[user]\\nname = Ada\\nemail = ada@example.org\\n' >gitconfig
      echo 'alias l=ls' >bash/bashrc; echo 'set number' >nvim/init.vim
      ln -s $PWD/gitconfig ~/.gitconfig; ln -s $PWD/bash/bashrc ~/.bashrc; ln -s $PWD/nvim ~/.config/nvim
      git init -q; git add .; git commit -qm first
      cd; git clone -q ${top}/srv/dotfiles app; git -C app worktree add -q ../app-fix; git -C app gc -q
      python3 -m venv app/.venv; python3 -m venv --without-pip app-fix/.venv
      printf '.venv\\n.env\\n' >app/.lux9ignore; echo secret >app/.env; ln -s "$(command -v git)" bin/g`);
      const profile = `${ada}/.config/chromium`;
      await using _browser = new Background([
        ...["unshare", "--net", "env", `HOME=${ada}`, ...CHROMIUM.split(" ")],
        ...[`--user-data-dir=${profile}`, `file://${top}/page.html`],
      ]);
      await eventually(() => existsSync(`${profile}/Default/IndexedDB`));

      await using node = await startNode();
      const { on, usb, key, home } = node;
      await on("folder", "add", `${ada}/app`, "/data/app");
      await on("vault", "add", ada, usb, ...key);
      const { code, out } = await lux9("status", "--wait", "--check", "--home", home);
      assert.equal(code, 1, out);
      await on(...out.match(/lux9 (vault add \S+dotfiles) VAULT/)![1].split(" "), usb);

      for (let i = 0; i < 10; i++) {
        sh(`export HOME=${ada}; cd ~/app-fix; echo ${i} >count; git add count; git commit -qm next`);
        await on("status", "--wait", "--check");
      }
      assert.match(await on("vault", "check", "ada", ...key), /can be restored/);
      await on("vault", "restore", "ada", usb, ...key, "--to", `${top}/back`);
      sh(
        `diff -r --no-dereference ${ada}/app back/app; diff -r --no-dereference ${ada}/app-fix back/app-fix`,
      );
    }),
);
