import assert from "node:assert/strict";
import { O } from "../../../9p/mod.ts";
import { Fixture, owner, run } from "../testing/fixture.ts";

/** Set where this file runs in a namespace of its own, whose mounts nobody else sees and which go with it. */
const INSIDE = "LUX9_OWN_NAMESPACE";
const isInside = Deno.env.get(INSIDE) !== undefined;

function mount(...args: string[]): void {
  const { code, output } = run("mount", ...args);
  assert.equal(code, 0, output);
}

const apart = "what is mounted on and below a served folder, in a namespace of its own";
if (isInside) {
  Deno.test("overlayfs: a file that is held open shows what was written since", overlayShowsNewBytes);
  Deno.test("a disk that is mounted later is served, and what was there after it", laterMountIsServed);
} else Deno.test(apart, testApart);

function testApart(): void {
  const namespace = ["--map-root-user", "--mount", "--propagation=private"];
  const { code, output } = run("unshare", ...namespace, "mount", "-t", "tmpfs", "none", "/mnt");
  if (code !== 0) return console.log(`SKIP ${apart}: nothing can be mounted here: ${output.trim()}`);
  const test = ["test", "-A", "--no-check", "--cached-only", import.meta.filename!];
  const inside = run("unshare", ...namespace, "env", `${INSIDE}=1`, Deno.execPath(), ...test);
  assert.equal(inside.code, 0, inside.output);
}

function overlayShowsNewBytes(): void {
  using f = new Fixture();
  const layers = `${f.folder}/layers`;
  Deno.mkdirSync(layers);
  mount("-t", "tmpfs", "none", layers);
  for (const name of ["lower", "upper", "work"]) Deno.mkdirSync(`${layers}/${name}`);
  for (const [name, size] of [["short", 5], ["long", 3 * 1024 * 1024]] as const) {
    Deno.writeFileSync(`${layers}/lower/${name}`, new Uint8Array(size).fill(1));
  }
  Deno.mkdirSync(f.at("over"));
  const options = ["lower", "upper", "work"].map((name) => `${name}dir=${layers}/${name}`).join(",");
  mount("-t", "overlay", "-o", options, "none", f.at("over"));
  try {
    for (const name of ["short", "long"]) {
      const dentry = f.walk(`over/${name}`);
      const reader = f.open(dentry, O.RDONLY);
      const first = (): number => {
        // A client that reads a long file again and again is lent its pages.
        for (let i = 0; i < 5; i++) f.server.lend(dentry, reader, 0, 5, owner);
        const lent = f.server.lend(dentry, reader, 0, 5, owner);
        if (lent) {
          return new Deno.UnsafePointerView(Deno.UnsafePointer.create(BigInt(lent.spans[0]))!).getUint8(0);
        }
        const into = new Uint8Array(5);
        assert.equal(f.server.read(dentry, reader, 0, into, owner), 5);
        return into[0];
      };
      assert.equal(first(), 1);
      const writer = f.open(dentry, O.WRONLY);
      f.server.write(dentry, writer, 0, new Uint8Array(5).fill(2), owner);
      assert.equal(first(), 2, name);
      f.close(dentry, writer);
      Deno.writeFileSync(f.at(`over/${name}`), new Uint8Array(2 * 1024 * 1024).fill(3));
      assert.equal(first(), 3, name);
      f.close(dentry, reader);
    }
  } finally {
    f.server[Symbol.dispose]();
    run("umount", f.at("over"), layers);
  }
}

function laterMountIsServed(): void {
  using f = new Fixture();
  f.drop(f.create(f.root, "below"));
  mount("-t", "tmpfs", "none", f.served);
  Deno.writeTextFileSync(f.at("above"), "");
  const real = Date.now;
  try {
    Date.now = () => real() + 1001;
    f.walk("above");
    // The node holds a descriptor of the disk.
    assert.equal(run("umount", "--lazy", f.served).code, 0);
    Date.now = () => real() + 2002;
    f.walk("below");
  } finally {
    Date.now = real;
  }
}
