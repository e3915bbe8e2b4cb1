import assert from "node:assert/strict";
import { all, root } from "./testing/all_commands.ts";
import { usualArguments } from "./arguments.ts";
import type { Command } from "./command.ts";

const optionOf = ({ options }: Command, flag: string) => options.find(({ long }) => long === flag);
const usual = (line: string) => usualArguments(line.split(" "), root).join(" ");

const linesIn = (text: string) => text.split(/,\s+/);

/** Commands that mainly tell something. */
const REPORTS = linesIn(
  `ls, stat, du, history, status, ns, plan, explain, doctor, advise, why, top, ps, trace,
  version, certificate, quota, folder ls, link ls, link diff, volume ls, volume info, volume verify, snapshot ls,
  snapshot diff, vault ls, vault check, vault history, conflicts ls, conflicts show, mesh status, mesh peers, mesh ping,
  mesh netcheck, mesh allowed, mesh dag, translator test, translator inspect, translator ls, server ls, dev ls,
  mcp sessions, share-link ls, token ls, home status, home recovery-key, policy explain, policy diff, policy test,
  audit verify, release list, update status, registry search, registry ls`,
);

/** The other commands without `--dry-run`, by the reason. */
const KEEPERS = Object.values({
  "they print contents in their own format": `cat, tail, run, volume export, server logs, translator schema,
    completions`,
  "they add": `serve, mkdir, bind, import, init, join, share, subscribe, folder add, link add, volume create,
    volume clone, snapshot create, mesh init, mesh allow, translator new, translator allow, translator trust, server new,
    server add, dev add, share-link create, token create, release init, release publish, release refresh,
    registry add, registry init, registry publish, registry refresh`,
  "they start, stop or hasten work":
    `demo, up, down, open, forward, exec, compute, folder pause, folder resume, folder retire, folder scan,
    vault sync, vault mount, vault upgrade, mesh pause, mesh resume, server test, server restart, server stop, server start, mcp serve,
    update pause, update resume, image run, notify test`,
  "they replace only their own output": "translator build, translator dev, image build",
  "they change access, and keep all files":
    "mesh role, mesh rename, home encrypt, home lock, home unlock, home passphrase",
}).flatMap(linesIn);

Deno.test("--home reaches every command that has a home, from any position, and no command refuses it", () => {
  for (const [line, command] of all) {
    const words = line.split(" ");
    for (let at = 0; at <= words.length; at++) {
      assert.equal(
        usual(words.toSpliced(at, 0, "--home /h").join(" ")),
        optionOf(command, "--home") ? `${line} --home /h` : line,
      );
    }
  }
  assert.equal(usual("--home /h link file"), "link --home /h file");
  assert.equal(usual("--home /h mcp"), "mcp --home /h");
  assert.equal(usual("conflicts --json --home /h"), "conflicts ls --json --home /h");
  assert.equal(usual("image run x -- --home /h"), "image run x -- --home /h");
});

Deno.test("-y is --yes", () => {
  for (const [line, { options }] of all) {
    for (const { short, long } of options) assert.equal(short === "-y", long === "--yes", line);
  }
});

Deno.test("every report has --json", () => {
  const lacking = all.filter(([line, one]) =>
    (REPORTS.includes(line) || /^(ls|list|status|info|show)$/.test(one.name()) || optionOf(one, "--list")) &&
    !optionOf(one, "--json")
  );
  assert.deepEqual(lacking.map(([line]) => line), []);
});

Deno.test("a command has --dry-run, unless REPORTS or KEEPERS lists it", () => {
  assert.deepEqual(
    all.filter(([, one]) => !optionOf(one, "--dry-run")).map(([line]) => line).sort(),
    [...REPORTS, ...KEEPERS].sort(),
  );
});

Deno.test("a command without --dry-run has no name, summary or flag that removes or replaces", () => {
  const harm =
    /\b(rm|remove|delete|erase|replace|overwrite|forget|drop|purge|prune|revoke|withdraw|reset|kill|force)s?\b/;
  const texts = all.filter(([, one]) => !optionOf(one, "--dry-run")).flatMap(([line, one]) => [
    `${line}: ${one.summary()}`,
    ...one.options.map(({ long, description }) => `${line} ${long}: ${description}`),
  ]);
  assert.deepEqual(texts.filter((text) => harm.test(text) && !text.startsWith("completions")), []);
});
