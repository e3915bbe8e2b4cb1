import assert from "node:assert/strict";
import { relative } from "node:path";
import type { Command } from "./command.ts";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { usualArguments } from "./arguments.ts";
import { rootCommand } from "../../dispatch.ts";

const program = await rootCommand(() => true);
const usual = (line: string): string => usualArguments(line.split(" "), program).join(" ");

Deno.test("usualArguments: letters mean what they mean in ls, cp, rm and tail", () => {
  assert.equal(usual("ls -la /data"), "ls -l --all /data");
  assert.equal(usual("ls -alh"), "ls --all -l --human-readable");
  assert.equal(usual("ls -lR /data"), "ls -l -R /data");
  assert.equal(usual("cp -a /data/x /data/y"), "cp --archive /data/x /data/y");
  assert.equal(usual("rm -Rf /data/x"), "rm --recursive -f /data/x");
  assert.equal(usual("tail -f /log/events"), "tail /log/events");
  assert.equal(usual("tail -20 /data/log"), "tail -n 20 /data/log");
});

Deno.test("usualArguments: -a is the address where an address follows", () => {
  assert.equal(usual("ls -a tcp!host!5640 /"), "ls -a tcp!host!5640 /");
  assert.equal(usual("ls -la host:5640 /"), "ls -l -a host:5640 /");
  assert.equal(usual("cp -a unix!/run/9p /a /b"), "cp -a unix!/run/9p /a /b");
  assert.equal(usual("cat -a /x"), "cat -a /x");
  assert.equal(usual("bind -a /x /y"), "bind -a /x /y");
});

Deno.test("usualArguments: -a is the address where the path of a socket follows, also of a node that has stopped", () =>
  inFolder((folder) => {
    const socket = `${folder}/s`;
    using _listener = Deno.listen({ transport: "unix", path: socket });
    const near = `./${relative(Deno.cwd(), socket)}`;
    for (const address of [socket, near, `${folder}/run/9p`, `${folder}/node.sock`, "host:9pfs"]) {
      for (const line of ["ls -a @", "ls -a @ /data", "get -a @ /a b", "put -a @ - /b", "cp /a /b -a @"]) {
        assert.equal(usual(line.replace("@", address)), line.replace("@", address));
      }
    }
    assert.equal(usual(`put -ra ${folder}/gone a /b`), `put -r -a ${folder}/gone a /b`);
    assert.equal(usual(`-a ${folder}/gone ls /`), `ls --addr ${folder}/gone /`);
    assert.equal(usual(`put -a ${socket} /data`), `put --archive ${socket} /data`);
    assert.equal(usual(`put -a ${folder} a /data`), `put --archive ${folder} a /data`);
    assert.equal(usual("cp -a /data/9p /data/x /data/y"), "cp --archive /data/9p /data/x /data/y");
    return Promise.resolve();
  }));

Deno.test("usualArguments: where a node is may stand before the command", () => {
  assert.equal(usual("--home /h ls -l"), "ls --home /h -l");
  assert.equal(usual("--home=/h --aname x ls"), "ls --home=/h --aname x");
  assert.equal(usual("--home /h"), "--home /h");
  assert.equal(usual("--home /h volume ls --json"), "volume ls --home /h --json");
  assert.equal(usual("volume --home /h info data"), "volume info --home /h data");
  assert.equal(usual("volume"), "volume ls");
});

Deno.test("usualArguments: --home may stand before every command", () => {
  const check = (command: Command, line: string): void => {
    if (command.commands.length > 0) {
      return command.commands.forEach((inner) => check(inner, `${line} ${inner.name()}`));
    }
    const hasHome = command.options.some(({ long }) => long === "--home");
    assert.equal(usual(`--home /h ${line}`), hasHome ? `${line} --home /h` : line);
  };
  for (const command of program.commands) check(command, command.name());
  assert.equal(usual("--home /h token create"), "token create --home /h");
  assert.equal(usual("--home /h umount dir"), "umount dir");
  assert.equal(usual("--home /h help ls"), "help ls");
});

Deno.test("usualArguments: help of a command within a command, and what is no option", () => {
  assert.equal(usual("help translator install"), "translator install --help");
  assert.equal(usual("help ls"), "help ls");
  assert.equal(usual("rm -- -Rf"), "rm -- -Rf");
  assert.equal(usual("ls --home -la"), "ls --home -la");
  assert.deepEqual(usualArguments([], program), []);
});

Deno.test("usualArguments: lock and once leave all from the program's first word on to the program", () => {
  assert.equal(usual("lock x cp -n a b"), "lock x -- cp -n a b");
  assert.equal(
    usual("--home /h once -q x --ttl 5s git --version -- -q"),
    "once --home /h -q x --ttl 5s -- git --version -- -q",
  );
  assert.equal(usual("lock -nw 5s x --home=/h ls -a"), "lock -nw 5s x --home=/h -- ls -a");
  assert.equal(usual("lock -w5s x ls --help"), "lock -w5s x -- ls --help");
  for (const line of ["lock x --ttl 5s -- cp -n a b", "lock -- x cp -n", "lock x --home /h"]) {
    assert.equal(usual(line), line);
  }
});
