/** `lux9 init` in a terminal, with a user's folder, a network and a systemctl of its own. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { renderUnicodeCompact } from "uqr";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { skipUnless } from "../support/skip.ts";
import { Terminal, TMUX } from "./tmux.ts";
import { LAUNCHER } from "../../os/mod.ts";

const NAMESPACES = {
  reason: "it needs tmux, and root for a network namespace",
  isThere: () => TMUX.isThere() && Deno.uid() === 0,
};
const ignore = !skipUnless("lux9 init", NAMESPACES);

const ADDRESS = "192.168.77.2";
const NETWORK = `ip link set lo up && ip link add lan type veth peer name far && ip link set far up &&
  ip addr add ${ADDRESS}/24 dev lan && ip link set lan up && exec "$@"`;

/** Notes its calls, and starts a unit by its ExecStart. */
const SYSTEMCTL = `#!/bin/sh
echo "$*" >> "$HOME/calls"
units=$HOME/.config/systemd/user
case $2 in
  show-environment) test ! -e "$HOME/no-systemd" ;;
  enable) touch "$units/$3.enabled" ;;
  is-enabled) test -e "$units/$3.enabled" ;;
  start) setsid -f sh -c "exec $(sed -n 's/^ExecStart=//p' "$units/$3")" </dev/null >"$HOME/journal" 2>&1 ;;
esac
`;

const LOGINCTL = `#!/bin/sh
case $* in *enable-linger) echo yes > "$HOME/lingers" ;; *) cat "$HOME/lingers" ;; esac
`;

async function asUser(act: (terminal: Terminal, user: string) => Promise<void>): Promise<void> {
  await inFolder(async (user) => {
    for (const name of ["bin", "Documents", "Bilder", "notes", "usb", ".config"]) {
      await Deno.mkdir(`${user}/${name}`);
    }
    await Deno.writeTextFile(`${user}/.config/user-dirs.dirs`, 'XDG_PICTURES_DIR="$HOME/Bilder"\n');
    for (const name of ["Documents", "notes"]) await Deno.writeTextFile(`${user}/${name}/plan`, name);
    await Deno.writeTextFile(`${user}/bin/systemctl`, SYSTEMCTL, { mode: 0o755 });
    await Deno.writeTextFile(`${user}/bin/loginctl`, LOGINCTL, { mode: 0o755 });
    await Deno.symlink(LAUNCHER, `${user}/bin/lux9`);
    const env = {
      HOME: user,
      XDG_CONFIG_HOME: "",
      XDG_DATA_HOME: "",
      XDG_RUNTIME_DIR: user,
      DBUS_SESSION_BUS_ADDRESS: "",
      PATH: `${user}/bin:${Deno.env.get("PATH")}`,
    };
    await using terminal = await Terminal.open(user, env, ["unshare", "--net", "sh", "-c", NETWORK, "sh"]);
    try {
      await terminal.type("command -v systemctl");
      await terminal.shows(new RegExp(`^(\\$ )?${user}/bin/systemctl$`, "m"));
      await act(terminal, user);
    } finally {
      for (const home of [`${user}/.local/share/lux9`, `${user}/second`]) {
        if (existsSync(home)) await lux9("down", "--home", home);
      }
    }
  });
}

async function answer(terminal: Terminal, ...pairs: (readonly [string, string])[]): Promise<void> {
  for (const [question, typed] of pairs) {
    await terminal.shows(new RegExp(`${question}[^\\n]*$`));
    await terminal.type(typed);
  }
}

Deno.test(
  "lux9 init asks, shows its plan, and applies it",
  { ignore },
  () =>
    asUser(async (terminal, user) => {
      const home = `${user}/.local/share/lux9`;
      await terminal.type('clear; lux9 init; echo "exit $?"');
      await answer(
        terminal,
        ["Documents: serve/sync/skip", "serve"],
        ["Bilder: serve/sync/skip", "s"],
        ["Write one of serve, sync, skip\n", "sk"],
        ["A folder to add", "~/nowhere"],
        ["There is no folder .*\n", "~/notes"],
        ["notes: serve/sync/skip", ""],
        ["A folder to add", ""],
        ["Back up the synced", "~/notes/usb"],
        ["must be outside .*\n", "~/usb"],
        ["create/join/none", "create"],
        ["name of the mesh", "lab"],
        ["name of this node", "alpha"],
        ["web UI", "no"],
        ["at boot\\?", ""],
        ["Link a phone", "y"],
      );
      await terminal.shows(/1\. Serve .*Found the mesh lab.*Write and enable.*QR code.*Apply it\?[^\n]*$/s);
      assert.ok(
        !existsSync(home) && !existsSync(`${user}/.config/systemd`),
        "nothing happens before the yes",
      );
      await terminal.type("");
      await answer(terminal, ["written the key down", ""], ["written the paper key down", ""]);
      const screen = await terminal.shows(/exit \d/, "-J", "-S", "-200");
      assert.match(screen, /Recovery key.*AGE-SECRET-KEY.*usb is up to date.*exit 0/s);
      assert.match(
        await Deno.readTextFile(`${user}/calls`),
        /daemon-reload\n.*enable lux9.service\n.*start lux9/,
      );
      assert.equal(await ok("cat", "/files/Documents/plan", "--home", home), "Documents");
      assert.match(await ok("folder", "ls", "--home", home), /notes/);

      const [link, origin, ticket] = /(https:\S+)\/#ticket=(\w+)/.exec(screen)!;
      assert.equal(origin, `https://${ADDRESS}:8443`);
      const trimmed = (text: string) => text.replace(/ +$/gm, "");
      assert.ok(trimmed(screen).includes(trimmed(renderUnicodeCompact(link, { border: 2 }))));
      await Deno.writeTextFile(
        `${user}/ca`,
        JSON.parse(await Deno.readTextFile(`${home}/http/authority.json`)).cert,
      );
      const signIn =
        `curl -s --noproxy '*' --cacert ca -X POST --oauth2-bearer ${ticket} ${origin}/api/v1/session`;
      await terminal.type(`clear; ${signIn}; ${signIn}; echo`);
      await terminal.shows(/"isOwner":true.*EACCES/s, "-J");

      await terminal.type("clear; lux9 share ./Documents");
      await terminal.shows(/copied only once.*lux9 folder add \S+ \/vol\/Documents.*is shared with/s, "-J");

      // A second machine of the same user: it joins, and its folder meets the first one's.
      await Deno.mkdir(`${user}/other/notes`, { recursive: true });
      await Deno.writeTextFile(`${user}/no-systemd`, "");
      const invitation = (await ok("invite", "--home", home)).trim();
      await terminal.type('clear; lux9 init --home second; echo "exit $?"');
      await answer(
        terminal,
        ["Documents:", "skip"],
        ["Bilder:", "skip"],
        ["A folder to add", "other/notes"],
        ["notes: serve/sync/skip", "sync"],
        ["A folder to add", ""],
        ["Back up the synced", ""],
        ["create/join/none", "join"],
        ["lux9 invite printed", invitation],
        ["name of this node", "beta"],
        ["web UI", "no"],
        ["Link a phone", ""],
        ["Apply it", "yes"],
      );
      assert.match(await terminal.shows(/exit \d/), /exit 0/);
      await terminal.type(
        "clear; until cat other/notes/plan 2>/dev/null; do sleep 0.2; done; echo ' arrived'",
      );
      await terminal.shows(/notes arrived/);
    }),
);

Deno.test(
  "lux9 init --yes takes the defaults, and a second run changes nothing",
  { ignore },
  () =>
    asUser(async (terminal, user) => {
      const unit = `${user}/.config/systemd/user/lux9.service`;
      await terminal.type('clear; lux9 init </dev/null; echo "exit $?"');
      await terminal.shows(/Nothing was changed: pass --yes.*exit 2/s);
      assert.ok(!existsSync(`${user}/.local`));
      await terminal.type('clear; lux9 init --yes && lux9 ls /files && lux9 open --print; echo "exit $?"');
      assert.match(await terminal.shows(/exit \d/), /Bilder.*Documents.*http:\S+:8090\/#ticket=.*exit 0/s);
      assert.ok(
        (await Deno.readTextFile(unit)).includes(
          `\nExecStart=${LAUNCHER} up --home ${user}/.local/share/lux9\n`,
        ),
      );
      assert.ok(existsSync(`${user}/lingers`));
      await terminal.type('clear; lux9 down && lux9 up && lux9 ls /files; echo "exit $?"');
      assert.match(await terminal.shows(/exit \d/), /by systemd.*Documents.*exit 0/s);
      assert.match(await Deno.readTextFile(`${user}/calls`), /stop lux9.*start lux9/s);
      await Deno.writeTextFile(unit, "# The user's own\n");
      await terminal.type('clear; lux9 init --yes; echo "exit $?"');
      assert.match(await terminal.shows(/exit \d/), /nothing to do.*exit 0/s);
      assert.equal(await Deno.readTextFile(unit), "# The user's own\n");
    }),
);
