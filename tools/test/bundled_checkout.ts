/** A copy of the checkout with bundled modules. Its tests start its own launcher, and so test the bundled program. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { bundleModules } from "../../cli/machine/bundler/mod.ts";

/** Deno's caches in the copy's .lux9 are kept between runs. Sandboxes and packages need Deno's files themselves, not symlinks. */
const COPY = `
copy=$1
mkdir -p "$copy/.lux9/deno-dir"
rm -rf "$copy"/* "$copy/.lux9/deno-dir/npm"
git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$copy"
echo "gitdir: $(git rev-parse --absolute-git-dir)" >"$copy/.git"
cp -alH .lux9/deno-dir/npm "$copy/.lux9/deno-dir/"
for part in .lux9/* tests/page/browser/node_modules; do
  if [ ! -e "$part" ] || [ -e "$copy/$part" ] || [ "$part" -ef "$copy" ]; then continue; fi
  case $part in
    .lux9/deno-[0-9]* | .lux9/wasmtime-[0-9]*) cp -alH "$part" "$copy/$part" ;;
    *) ln -sfn "$PWD/$part" "$copy/$part" ;;
  esac
done`;

/** Makes the copy in `.lux9/bundled` of the checkout `root`, with uncommitted changes, and returns its path. */
export async function bundledCheckout(root: string): Promise<string> {
  const copy = `${root}/.lux9/bundled`;
  execFileSync("sh", ["-ec", COPY, "sh", copy], { cwd: root });
  await bundleModules(copy);
  // Otherwise tests would pass on the source without anybody noticing.
  execFileSync(`${copy}/lux9`, ["--version"]);
  assert.match(Deno.readTextFileSync(`${copy}/.lux9/deno-dir/lux9-modules`), /^fresh /);
  return copy;
}
