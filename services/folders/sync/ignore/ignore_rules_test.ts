import assert from "node:assert/strict";
import { dirname } from "node:path";
import { which } from "../../../../tests/interop/command.ts";
import { IgnoreRules, mayIgnoreMore } from "./ignore_rules.ts";

const TOP = "# note\n*.o\n!keep.o\n/top\nbuild/\ndoc/*.html\n**/cache\nlogs/**\na/**/z\n\\#hash\n\\!bang\n" +
  "space\\ \ntrail  \nv[0-9]\nw[!a]\nx[[:digit:]]\nq?\ndos\r\n" +
  "p[[:punct:]]\ne[\\]a]\nr[a\\-c]\ng[![:graph:]]\nn[[:nothing:]]\nu[a\nk[:digit:]\nm[[:digit:]-z]\ns[]-a]\nt[z-a]\n" +
  "[^/]*.key\n***/deep\nb\\/c\ny[[:digit:]/]z\no\\[/]\n";
const BELOW = "!*.o\n/here\n";
const PATHS =
  ("x.o keep.o d/x.o d/keep.o sub/x.o sub/here sub/d/here here top d/top build/f d/build doc/i.html doc/d/i.html " +
    "d/doc/i.html cache d/e/cache logs/f logs/d/f d/logs/f a/z a/b/c/z d/a/z #hash !bang trail v1 vx wa wb x1 xa q qq qqq dos")
    .split(" ").concat("space ", "space", "# note", "g ")
    .concat("p_ pa p] e] ea e\\ r- rb rc ga nn] u[a kd k1 m- m1 ma s] s_ sb tz ta".split(" ")).concat(
      "a.key d/a.key deep d/e/deep b/c d/b/c y1z y/z o[/]".split(" "),
    );

Deno.test("IgnoreRules ignores what git ignores", { ignore: which("git") === undefined }, () => {
  const root = Deno.makeTempDirSync();
  for (const path of PATHS) {
    Deno.mkdirSync(dirname(`${root}/${path}`), { recursive: true });
    Deno.writeTextFileSync(`${root}/${path}`, "");
  }
  Deno.writeTextFileSync(`${root}/.gitignore`, TOP);
  Deno.writeTextFileSync(`${root}/sub/.gitignore`, BELOW);
  const script = "git init -q . && git ls-files -z --others --exclude-per-directory=.gitignore";
  const { stdout } = new Deno.Command("sh", { args: ["-c", script], cwd: root }).outputSync();
  Deno.removeSync(root, { recursive: true });
  const kept = new TextDecoder().decode(stdout).split("\0").filter((path) => PATHS.includes(path));

  const top = new IgnoreRules(TOP, "");
  const below = new IgnoreRules(BELOW, "sub", top);
  const isIgnored = (path: string, isDirectory = false): boolean =>
    path !== "." &&
    (isIgnored(dirname(path), true) || (path.startsWith("sub/") ? below : top).ignores(path, isDirectory));
  assert.deepEqual(PATHS.filter((path) => !isIgnored(path)).sort(), kept.sort());
  assert.ok(kept.length > 10 && kept.length < PATHS.length - 10);
});

Deno.test("mayIgnoreMore is false only for changes that cannot exclude another file", () => {
  const before = "*.log\n!keep.log\nbuild\n";
  for (const after of [before, `# note\n\n${before}`, "*.log\r\n!keep.log", `${before}!other.log`]) {
    assert.equal(mayIgnoreMore(before, after), false, after);
  }
  for (const after of [`${before}*.pdf`, `${before}*.log`, "!keep.log\n*.log\nbuild", "*.log\nbuild", ""]) {
    assert.equal(mayIgnoreMore(before, after), true, after);
  }
});

Deno.test("IgnoreRules that are waived let in exactly the names that they alone kept out", () => {
  const outer = new IgnoreRules("*.log\n*.tmp", "");
  const text = "*.CR2\n*.tmp\n!keep.log";
  const inner = new IgnoreRules(text, "Photos", outer);
  const waived = new IgnoreRules(text, "Photos", outer, true);
  const paths = ["a.CR2", "a.tmp", "a.log", "keep.log", "a.jpg"].map((name) => `Photos/${name}`);
  const ignored = paths.filter((path) => inner.ignores(path, false));
  assert.deepEqual(ignored.map((path) => inner.directoryIgnoring(path, false)), ["Photos", "", ""]);
  assert.deepEqual(paths.filter((path) => waived.ignores(path, false)), ["Photos/a.tmp", "Photos/a.log"]);
  assert.deepEqual(paths.filter((path) => waived.wouldIgnore(path, false)), ignored);
});
