import { mustRun } from "../../interop/command.ts";
import { Lab, type LabNode } from "../../mesh/lab.ts";
import { startSshd } from "../../net/sshd.ts";

/** Two hosts in network namespaces. Each runs a node, and beta an sshd too. */
export interface Pair extends AsyncDisposable {
  readonly alpha: LabNode;
  readonly beta: LabNode;
  /** For files of the benchmark. */
  readonly folder: string;
  /** The command line that runs a program on a node's host. */
  on(node: LabNode, ...words: string[]): string[];
  /** The command line of `lux9` on a node. */
  lux9(node: LabNode, ...words: string[]): string[];
  /** The command line of `ssh beta` on alpha. Options may follow. */
  ssh(...words: string[]): string[];
}

export async function startPair(): Promise<Pair> {
  await using stack = new AsyncDisposableStack();
  const lab = stack.use(await Lab.start(["alpha", "beta"]));
  const { network, nodes: [alpha, beta] } = lab;
  await alpha.run("mesh", "init", "lab", "--name", "alpha");
  await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
  await lab.allMeet();
  const on = ({ host }: LabNode, ...words: string[]) => [...network.on(host), ...words];
  const sshd = stack.use(await startSshd(network.folder, `${network.address("beta")}:22`, on(beta)));
  const kept = stack.move();
  return {
    alpha,
    beta,
    folder: network.folder,
    on,
    lux9: (node, ...words) => on(node, node.launcher, "--home", node.home, ...words),
    ssh: (...words) => on(alpha, "ssh", ...sshd.options, network.address("beta"), ...words),
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

/** The output of a command line that must succeed. */
export function outputOf([program, ...words]: readonly string[]): Promise<string> {
  return mustRun(program, words);
}
