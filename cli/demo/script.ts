/** The steps of `lux9 demo`. They are ordinary shell commands, and each step checks its own result. */
import { holderOf } from "../../node/home/mod.ts";
import { fuseMissing } from "../mount/fuse_missing.ts";
import { print } from "../output.ts";
import { findTool } from "../system_tools.ts";
import type { Stage } from "./stage.ts";

/** The command with which beta prints a file of its tree. */
type Reader = (path: string) => string;

const SHOUT = `cat > shout.ts <<'EOF'
export default function* (input: Lux9.Input) {
  for (const line of input.lines()) yield \`\${line.toUpperCase()}!\\n\`;
}
EOF`;

const POLICY = `lux9 put - /policies/private.yaml <<'EOF'
rules:
  - { deny: read, who: "node:beta", path: /data/hello.txt }
EOF`;

export async function playScript(stage: Stage): Promise<void> {
  await startMesh(stage);
  const read = await mountTree(stage);
  await computeFile(stage, read);
  await mergeDocument(stage, read);
  await holdLock(stage, read);
}

async function startMesh(stage: Stage): Promise<void> {
  stage.heading(`Three nodes form a mesh. They live in ${stage.folder}, and listen only on loopback`);
  await stage.run("alpha", "lux9 mesh init demo --name alpha");
  await stage.run("alpha", "lux9 up --detach --http 127.0.0.1:0 > /dev/null");
  await stage.run("alpha", "lux9 invite --uses 2 > invitation");
  await stage.runOn(
    ["beta", "gamma"],
    (node) => `lux9 up --detach --join "$(cat invitation)" --name ${node} > /dev/null`,
  );
}

async function mountTree(stage: Stage): Promise<Reader> {
  stage.heading("1. beta mounts its tree");
  const missing = fuseMissing();
  if (missing === undefined) {
    await stage.run("beta", "mkdir tree");
    for (const option of findTool("9pfuse") ? ["--with 9pfuse ", ""] : [""]) {
      if ((await stage.attempt("beta", `lux9 mount ${option}tree`)).code !== 0) continue;
      print(
        option
          ? "The demo uses 9pfuse."
          : "The demo uses Lux9's own mount. It prefers 9pfuse, if that is on your PATH and works.",
      );
      await stage.expect("beta", "ls tree/n", /alpha[^]*gamma/);
      return (path) => `cat tree${path}`;
    }
  }
  print(`${missing ?? "Mounting does not work here"}. The demo uses commands instead of a mount.`);
  return (path) => `lux9 cat ${path}`;
}

async function computeFile(stage: Stage, read: Reader): Promise<void> {
  stage.heading("2. alpha installs a translator, and beta reads the file that it computes");
  await stage.run("alpha", SHOUT);
  await stage.run("alpha", "lux9 translator install shout.ts");
  await stage.run("alpha", "echo 'every file is a function' | lux9 put - /data/hello.txt");
  await stage.run("alpha", "printf 'from: hello.txt\\npipe: shout\\n' | lux9 put - /data/loud.txt.fn");
  await stage.run("alpha", "lux9 mesh allow beta /data --compute");
  await stage.expect("beta", read("/n/alpha/data/loud.txt"), /^EVERY FILE IS A FUNCTION!\n$/);
}

async function mergeDocument(stage: Stage, read: Reader): Promise<void> {
  stage.heading("3. beta is cut off, both sides edit one document, and Automerge merges the edits");
  await stage.run("alpha", "lux9 volume create state && lux9 share state");
  await stage.run("beta", "lux9 subscribe state");
  await stage.runOn(
    ["alpha", "beta"],
    () => "lux9 server add documents --at /docs --option store=/vol/state",
  );
  await stage.run("alpha", `echo '{"buy": ["milk"]}' | lux9 put - /docs/edit/list.json`);
  await stage.expect("beta", read("/docs/list.json"), /milk/);
  await stage.run("beta", "lux9 mesh pause");
  const edits = { alpha: `s/"milk"/"tea", "milk"/`, beta: `s/"milk"/"milk", "bread"/`, gamma: "" };
  await stage.runOn(
    ["alpha", "beta"],
    (node) => `lux9 cat /docs/edit/list.json | sed '${edits[node]}' | lux9 put - /docs/edit/list.json`,
  );
  await stage.expect("beta", read("/docs/list.json"), /\[\s*"milk",\s*"bread"/);
  await stage.run("beta", "lux9 mesh resume");
  const merged = /"tea",\s*"milk",\s*"bread"/;
  await stage.expect("beta", read("/docs/list.json"), merged);
  await stage.expect("alpha", "lux9 cat /docs/list.json", merged);
}

async function holdLock(stage: Stage, read: Reader): Promise<void> {
  stage.heading("4. A lock survives the death of a voter, gamma");
  await stage.run("alpha", "lux9 mesh voters add beta gamma > /dev/null");
  await stage.expect("alpha", "lux9 mesh voters", /^(\w+ +in reach\n){3}/);
  // The voters accept a write with a fence only from the present holder of that lock.
  const write = 'echo "written under the lock" | lux9 put --fence "$LUX9_LOCK:$LUX9_FENCE" - /agreed/note';
  await stage.run(
    "beta",
    `lux9 lock deploy -- sh -c 'kill -9 ${holderOf(stage.homeOf("gamma"))} &&\n  ${write}'`,
  );
  await stage.expect("alpha", "lux9 cat --final /agreed/note", /^written under the lock\n$/);

  stage.heading("A policy file on alpha denies beta a read");
  await stage.expect("beta", read("/n/alpha/data/hello.txt"), /^every file/);
  await stage.run("alpha", POLICY);
  await stage.expect("beta", read("/n/alpha/data/hello.txt"), /permission denied/i, { fails: true });
}
