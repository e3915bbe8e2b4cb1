import assert from "node:assert/strict";
import { dirname } from "node:path";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import type { FrontEnd } from "../front_end.ts";
import { findSource, type Known } from "./find_source.ts";
import { linksOutsideTexts } from "./report_source.ts";

const NOTHING_KNOWN = { home: undefined, folders: [], volumes: [] };

async function create(top: string, paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    await Deno.mkdir(dirname(`${top}/${path}`), { recursive: true });
    await Deno.writeTextFile(`${top}/${path}`, "");
  }
}

function excluding(top: string, ...exclude: string[]): { leftOut: string[]; warnings: string[] } {
  const warnings: string[] = [];
  const ui = { warn: (text: string) => warnings.push(text) } as unknown as FrontEnd;
  const { named } = findSource(ui, top, undefined, { exclude }, NOTHING_KNOWN);
  return { leftOut: named!.survey.leftOut.map(({ path }) => path), warnings };
}

Deno.test("findSource: the path of an existing name excludes that name alone", () =>
  inFolder(async (top) => {
    const names = ["Holiday [1080p]", "open [", "what?", "all*", "**", "a\\b", "blank ", "#1", "!x"];
    await create(
      top,
      [...names, "Holiday 1", "whats", "allowed", "ab", "blank"].map((name) => `${name}/file`),
    );
    for (const name of names) {
      for (const end of ["", "/"]) {
        assert.deepEqual(excluding(top, `${top}/${name}${end}`), { leftOut: [name], warnings: [] });
      }
    }
  }));

Deno.test("findSource: patterns, and the rest of a path, keep their wildcards", () =>
  inFolder(async (top) => {
    await create(top, ["Films [HD]/a.iso", "Films [HD]/b.txt", "Films H/c.iso", "v1", "v2"]);
    const cases: [string, string[]][] = [
      [`${top}/Films [HD]/*.iso`, ["Films [HD]/a.iso"]],
      [`${top}/*/*.iso`, ["Films H/c.iso", "Films [HD]/a.iso"]],
      [`${top}/v[12]`, ["v1", "v2"]],
      [`${top}/Films \\[HD\\]`, ["Films [HD]"]],
      ["Films [HD]", ["Films H"]],
      ["/Films [HD]", ["Films H"]],
    ];
    for (const [pattern, leftOut] of cases) {
      assert.deepEqual(excluding(top, pattern), { leftOut, warnings: [] }, pattern);
    }
  }));

Deno.test("findSource: each pattern that matches nothing is named", () =>
  inFolder(async (top) => {
    await create(top, ["Holiday [1080p]/a.iso", "keep.iso"]);
    assert.deepEqual(excluding(top, "*.iso", "a.*", "!keep.iso").warnings, []);
    const { warnings } = excluding(top, "*.iso", "Holiday [1080p]", `${top}/Dowloads`, "keep.iso/");
    assert.match(warnings.join(), /^The patterns 'Holiday \[1080p\]', \/Dowloads, keep.iso\/ match nothing/);
  }));

Deno.test("findSource: --include-ignored takes a directory of the folder that has no vault in it", () =>
  inFolder(async (top) => {
    await create(top, ["Photos/usb/head", "Photos/a.CR2"]);
    const entry = { folder: top, path: "/vol/ada", backup: { exclude: ["*.CR2"] } };
    const known = { home: undefined, folders: [entry], volumes: [{ name: "ada", at: ["/vol/ada"] }] };
    const including = (path: string | undefined, vault = "/usb") =>
      findSource({} as FrontEnd, top, "/other", { includeIgnored: path ? [path] : undefined }, {
        ...known,
        vaults: [{ volume: "ada", vault }],
      } as unknown as Known).entry;
    assert.equal(including(undefined), undefined);
    assert.deepEqual(including(`${top}/Photos/`)?.backup, { exclude: ["*.CR2"], includeIgnored: ["Photos"] });
    for (const path of [top, dirname(top), `${top}/Fotos`, `${top}/Photos/a.CR2`]) {
      assert.throws(() => including(path), /is no directory inside/);
    }
    assert.throws(() => including(`${top}/Photos`, `${top}/Photos/usb`), /would store itself/);
  }));

Deno.test("findSource: the symlinks to folders outside the backup are named, up to a bound", () =>
  inFolder(async (scratch) => {
    const top = await Deno.realPath(scratch);
    await create(top, ["home/inside/file", "home2/file", "disk/file"]);
    const links = {
      beside: "../home2",
      chain: "beside",
      dangling: "../gone",
      excluded: "../disk",
      file: "../disk/file",
      loop: "loop",
      returning: `${top}/home/inside`,
    };
    for (const [name, target] of Object.entries(links)) await Deno.symlink(target, `${top}/home/${name}`);
    const surveyed = () =>
      findSource({} as FrontEnd, `${top}/home`, undefined, { exclude: ["excluded"] }, NOTHING_KNOWN).named!
        .survey;
    assert.deepEqual(surveyed().linksOutside, {
      count: 2,
      first: ["beside", "chain"].map((path) => ({ path, target: `${top}/home2` })),
    });

    for (let i = 0; i < 200; i++) await Deno.symlink("../disk", `${top}/home/more${i}`);
    assert.equal(surveyed().linksOutside.first.length, 100);
    assert.deepEqual(linksOutsideTexts(surveyed()).slice(10), ["the folders behind 192 more symlinks"]);
  }));
