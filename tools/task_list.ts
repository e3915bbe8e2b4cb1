/** Prints the tasks of deno.json by group, for `./lux9 task` without a name. */
import config from "../deno.json" with { type: "json" };

/** The heading of each group, and the names of its tasks. */
const GROUPS: Readonly<Record<string, RegExp>> = {
  "Running Lux9": /^(start|demo)$/,
  "Daily work": /^(ok|static|types|static-page|imports|audit|outdated|unit|test|coverage|deno)$/,
  "Generated files": /^(commands|manual-index|reference|screenshots|gallery)$/,
  "Packages": /^(package|deb|bundle)$/,
  "Examples": /^(example|meter)$/,
  "Compatibility": /^(conformance|interop|wasi|webdav-clients|test-aarch64|.+-suites?)$/,
  "Simulations": /^(simulate.*|finality-model)$/,
  "Faults and long runs":
    /^(fuzz.*|soak.*|crash|power-loss|damage|judge-backups|nemesis|mesh-lab|mesh-churn)$/,
  "Benchmarks": /^(bench.*|scale)$/,
};

console.log(taskList());

function taskList(): string {
  const tasks = Object.entries(config.tasks);
  const width = Math.max(...tasks.map(([name]) => name.length));
  const lines = ["Usage: ./lux9 task NAME [ARGUMENT…]"];
  for (const [heading, names] of Object.entries(GROUPS)) {
    lines.push("", `${heading}:`);
    for (const [name, { description }] of tasks) {
      if (names.test(name)) lines.push(`  ${name.padEnd(width)}  ${description}`);
    }
  }
  return lines.join("\n");
}
