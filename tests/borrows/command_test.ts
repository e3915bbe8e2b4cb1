/** `lux9 borrow` with real programs: by commands, through mounts, and when it is lost. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { Rig, rigMissing, sh } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { IS_SHORT } from "../support/form.ts";
import { eventually } from "../support/slowness.ts";

/**
 * `hold ARGS…` borrows for a command that runs the script in the file `go` once that exists. `finish SCRIPT` makes that file,
 * and waits. `waiters N` waits until N requests wait.
 */
const PRELUDE = `
cd "$1"; PATH="$2:$PATH"; m=$3; rm -f held go
lux9() { command lux9 --home "$PWD/home" "$@"; }
hold() {
  command lux9 --home home borrow "$@" -- sh -c ': >held; until test -e go; do sleep 0.05; done; exec env -i PATH="$PATH" sh -e go' &
  holder=$!
  until test -e held; do kill -0 $holder; sleep 0.05; done
}
finish() { echo "$1" >go.new; mv go.new go; wait $holder; }
waiters() { until lux9 borrow --list | grep -q " $1 waiting"; do sleep 0.05; done; }
`;

interopTest("lux9 borrow", rigMissing("tar", "timeout"), async (t) => {
  await using rig = await Rig.start();
  const script = (text: string, mount = "") => sh(PRELUDE + text, rig.folder, dirname(LAUNCHER), mount);

  async function throughMount(directory: string): Promise<void> {
    const exclusive = await script(
      `mkdir $m/volume/d; echo old >$m/volume/d/f
      hold $m/volume/d
      cat $m/volume/d/f >seen & reader=$!
      waiters 1
      timeout 0.3 cat $m/volume/d/f || echo "gave up $?"
      touch $m/volume/d/other 2>&1 | grep -o busy
      finish "cd $m/volume/d; mkdir sub; echo new >sub/g; chmod 600 sub/g; mv sub/g f; echo more >>f; rmdir sub; ls"
      wait $reader; cat seen`,
      directory,
    );
    assert.equal(exclusive, "gave up 124\nbusy\nf\nnew\nmore");
    // The write to f has its bytes in the page cache. Those to g and h have a page locked, which only reading needs.
    const shared = await script(
      `cat $m/volume/d/f >/dev/null; exec 3<>$m/volume/d/f
      head -c 9000 /dev/zero >$m/volume/d/g; cp $m/volume/d/f $m/volume/h
      exec 4<>$m/volume/d/g 5<>$m/volume/h; printf a >&4; printf a >&5
      hold --shared --others-wait 2m /volume 3>&- 4>&- 5>&-
      echo NEW >&3 & one=$!
      printf b >&4 2>/dev/null & stuck=$!
      printf b >&5 & other=$!
      waiters 3
      finish "stat -c %s $m/volume/h; tar -cf - -C $m/volume d | tar -xOf - d/f"
      wait $one; wait $other; wait $stuck || echo gave way
      exec 3>&- 4>&- 5>&-; cat $m/volume/d/f; rm -r $m/volume/d $m/volume/h`,
      directory,
    );
    assert.equal(shared, "9\nnew\nmore\ngave way\nNEW\nmore");
  }

  await t.step("the command works through a mount, and other programs there do not", async () => {
    await using mount = await rig.mount();
    await throughMount(mount.directory);
  });

  await t.step("borrows nest, and the exit code is the command's", async () => {
    const printed = await script(`lux9 mkdir /mem/d
      lux9 borrow /mem lux9 --home home borrow /mem/d sh -c 'echo in | lux9 --home home put - /mem/d/f; exit 7' || echo $?
      lux9 cat /mem/d/f`);
    assert.equal(printed, "7\nin");
  });

  if (IS_SHORT) return;

  await t.step("an agent under the borrow works for its holder, and others learn who that is", async () => {
    const printed = await script(`cat >agent <<'EOF'
      echo '{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"write","arguments":{"path":"/mem/d/f","content":"agent "}}}' |
        lux9 mcp --home home --scope /mem:write >/dev/null
      lux9 cat --home home /mem/d/f
      env -u LUX9_BORROW lux9 mcp undo --home home last 2>&1 | grep -o 'borrowed exclusively'
      lux9 mcp undo --home home last >/dev/null 2>&1
      lux9 cat --home home /mem/d/f\nEOF
      lux9 borrow --others-wait 0 /mem/d -- sh agent
      lux9 borrow /mem/absent/f -- true 2>&1 || echo $?`);
    assert.match(
      printed,
      /^agent borrowed exclusively\nin\n.*\/mem\/absent\/f is not in the node's tree.*\n1$/,
    );
  });

  await t.step("it is refused with 75, and ends with a killed holder", async () => {
    const printed = await script(`hold /mem
      lux9 borrow -n --shared /mem/d -- echo ran 2>&1 || echo $?
      kill -9 $holder
      lux9 borrow /mem/d -- echo ran`);
    assert.match(printed, /^lux9: \/mem is borrowed exclusively by \S+ for sh, pid \d+ .*\n75\nran$/);
  });

  await t.step("the command is stopped when the time is over, or the node has gone", async () => {
    const late = await script(`lux9 borrow --for 1s /mem -- sleep 600 2>&1 || echo $?`);
    assert.match(late, /was lost .*: Its time of 1 s is over\n75$/);
    const running = script(`hold /volume 2>said; wait $holder || echo $?; cat said`);
    await eventually(async () => (await rig.lux9("borrow", "--list")).includes("held"), "it is held");
    await eventually(() => Deno.stat(`${rig.folder}/held`).then(() => true, () => false), "the command runs");
    await rig.crash();
    assert.match(await running, /^75\n.*was lost .*: The node has stopped/);
    assert.equal(await rig.lux9("borrow", "--list"), "");
  });

  await t.step("a borrowed volume takes no changes from another copy", async () => {
    const printed = await script(`two() { command lux9 --home "$PWD/two" "$@"; }
      two volume clone "$PWD/home" test >/dev/null
      two up --detach >/dev/null; trap 'two down >/dev/null' EXIT
      echo theirs | two put - /vol/test/theirs
      hold --shared /volume
      two sync "$PWD/home" 2>&1 | grep -o '/volume is borrowed shared' | uniq
      lux9 ls /volume
      finish true
      two sync "$PWD/home" >/dev/null; lux9 cat /volume/theirs`);
    assert.equal(printed, "/volume is borrowed shared\ntheirs");
  });

  await t.step("a mount in the node's process does the same", async () => {
    await throughMount((await rig.mountInProcess()).directory);
  });
});
