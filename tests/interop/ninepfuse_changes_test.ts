/** Real programs on files that have just changed elsewhere: through 9pfuse they must do what they do on a disk. */
import assert from "node:assert/strict";
import { run } from "./command.ts";
import { interopTest } from "./interop_test_case.ts";
import { mountFuse, ninepfuseMissing } from "./ninepfuse.ts";
import { startNode } from "./server.ts";

/** Another program changes the file as $FAR, and ours knows it as $F. */
const CHANGES = {
  grown: "seq 1001 3000 >>$FAR",
  shortened: "truncate -s 20 $FAR",
  rewritten: "seq 5 2900 >$FAR",
  replaced: "seq 7 2800 >$FAR.new; mv $FAR.new $FAR",
  rotated: "mv $FAR $FAR.1; seq 3 >$FAR",
  hidden: "chmod 600 $FAR",
};
/** cp and mv refuse a file that was replaced after their stat, as they do on a disk. */
const PROGRAMS = {
  cat: "cat $F >got; cat got",
  cp: "cp -p $F got 2>/dev/null || cp -p $F got; stat -c %a got; cat got",
  mv: "mv $F got 2>/dev/null || mv $F got; cat got; test ! -e $FAR",
  tar: "tar -b 8 -C ${F%/*} -c ${F##*/} | tar -xO",
  wc: "wc -c <$F",
  tail: "tail -c 9 $F",
  append: "echo end >>$F; cat $FAR",
};
const STORIES = [
  ...Object.values(CHANGES).flatMap((change) =>
    Object.values(PROGRAMS).map((program) => `seq 1000 >$FAR; ls -l $F >/dev/null; ${change}; ${program}`)
  ),
  "echo a >$F; echo b >>$FAR; echo c >>$F; echo d >>$F; echo e >>$FAR; echo f >>$F; cat $FAR",
  "echo a >$FAR; cat $F; rm $FAR; echo b >>$F; cat $FAR",
  "seq 900 >$FAR; cat $F; seq 500 >>$FAR; cp $F got; cat got",
  `saw() { until grep -qs $1 seen; do sleep .1; done; }
   seq -f old%g 3 >$FAR; timeout 50 tail -s .2 -n +1 -F $F >seen 2>/dev/null & saw old3; sleep 1.5
   mv $FAR $FAR.1; : >$FAR; sleep 1.5; seq -f new%g 9 >>$FAR; saw new9; kill $!; wait; cat seen`,
];

interopTest("9pfuse: programs see a change from elsewhere as on a disk", ninepfuseMissing(), async () => {
  await using server = await startNode();
  await using mount = await mountFuse(`unix!${server.socket}`);
  async function play(story: string, name: string, folder: string): Promise<string> {
    const cwd = await Deno.makeTempDir({ dir: server.hostFolder });
    const env = { F: `${folder}/${name}`, FAR: `${server.hostFolder}/${name}` };
    const { code, stdout, stderr } = await run("sh", ["-ec", story], { cwd, env, timeoutMs: 60_000 });
    return JSON.stringify({ code, stderr, stdout });
  }
  const differences = await Promise.all(STORIES.map(async (story, i) => {
    const onDisk = await play(story, `disk${i}`, server.hostFolder!);
    assert.match(onDisk, /^\{"code":0,/, `${story}: ${onDisk}`);
    const mounted = await play(story, `mounted${i}`, `${mount.directory}/data`);
    return mounted === onDisk ? [] : [`${story}: ${mounted.slice(0, 150)}`];
  }));
  assert.deepEqual(differences.flat(), []);
});
