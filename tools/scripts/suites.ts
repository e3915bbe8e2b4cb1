import type { Scripts } from "./script.ts";

/** The long runs that are no test files: faults, soaks, and suites of other projects. */
export const SUITES: Scripts = {
  "audit": {
    description:
      "check the npm packages against published advisories; a named skip if no audit service answers",
    command: "deno run -A tools/audit.ts",
  },
  "scale": {
    description:
      "a volume of a million files, a directory of 100,000, a file of 4 GiB, a million edits, 1,000 snapshots; --only NAME for one of them",
    command: "deno run -A tests/bench/state/scale.ts",
  },
  "soak": {
    description: "connections, fids, large directories, and 20 million operations watched for memory growth",
    command: "deno run -A tests/bench/load.ts",
  },
  "soak-translators": {
    description:
      "a million runs through a node and Workers that die, watched for memory, descriptors and lost runs",
    command: "deno run -A tests/bench/translators/soak.ts",
  },
  "fuzz": {
    description: "10 million mutated frames and a million random operations, from a printed seed",
    command: "deno run -A tests/fuzz/long.ts",
  },
  "fuzz-growth": {
    description: "looks for inputs on which a parser's time grows faster than their size",
    command: "deno run -A --v8-flags=--max-old-space-size=512 tests/fuzz/parsers/growth.ts",
  },
  "crash": {
    description: "a node killed 500 times under load, and what is there compared with what was answered",
    command: "deno run -A tests/crash/crash.ts",
  },
  "power-loss": {
    description: "a volume on 1000 disks as a loss of power could leave them, from what strace saw it do",
    command: "deno run -A tests/crash/power_loss.ts",
  },
  "damage": {
    description:
      "the files of a volume damaged at 1,000 places, one at a time, and what it says then compared with what it said before",
    command: "deno run -A tests/damage/damage.ts",
  },
  "judge-backups": {
    description:
      "restores whatever Lux9 calls backed up, and compares it with the disk; needs root; --seed N, --count N, --help",
    command: "deno run -A tests/judge/run.ts",
  },
  "wasi": {
    description: "the public WASI test suite, of which LUX9_WASI_TESTSUITE names a checkout",
    command: "deno run -A tests/wasi/testsuite.ts",
  },
  "jq-suite": {
    description: "jq's own tests, of which LUX9_JQ_SUITE names a checkout",
    command: "deno run -A tests/gallery/jq_suite.ts",
  },
  "format-suites": {
    description:
      "public YAML, TOML, workbook, picture and PDF files, from the checkouts in LUX9_FORMAT_SUITES",
    command: "deno run -A tests/gallery/format_suites.ts",
  },
  "markdown-suite": {
    description: "the CommonMark and GFM examples, from the checkouts in LUX9_MARKDOWN_SUITES",
    command: "deno run -A tests/gallery/markdown_suite.ts",
  },
  "archive-suites": {
    description: "zip and tar against unzip and GNU tar, also on the folders in LUX9_ARCHIVE_SUITES",
    command: "deno run -A tests/translators/archive_suites.ts",
  },
  "csv-suites": {
    description: "public CSV suites, from the checkouts in LUX9_CSV_SUITES",
    command: "deno run -A tests/translators/csv_suites.ts",
  },
  "aarch64": {
    description: "the tests of native code, or those that are named, on aarch64 under qemu-user",
    command: "deno run -A tools/package/aarch64.ts",
  },
  "interop": {
    description: "third-party clients at full length",
    command: "deno run -A tests/interop/long.ts",
  },
  "webdav-clients": {
    description: "litmus, and 5,000 files in and out with rclone, cadaver, davfs2 and gvfs",
    command: "LUX9_DAV_FILES=5000 deno test -A --no-check tests/webdav/clients_slow_test.ts",
  },
  "mesh-lab": {
    description:
      "nodes on hosts of their own, in network namespaces, with delay, loss and partitions: the long form; a word names some",
    command: "deno run -A tests/mesh/long.ts",
  },
  "finality-model": {
    description: "docs/design/Finality.tla through TLC, with the variants that must fail; needs java and pip",
    command: "deno run -A tests/agreed/model.ts",
  },
  "nemesis": {
    description:
      "an hour of kills, full disks, partitions and new addresses for three nodes with mounts; --minutes N, --seed N, --keep FOLDER",
    command: "deno run -A tests/nemesis/run.ts",
  },
  "soak-servers": {
    description:
      "1,000 kills and 1,000 swaps of servers under load, watched for lost writes, errors and leaks; --kills N, --swaps N, --seed N",
    command: "deno run -A tests/swaps/run.ts",
  },
  "mesh-churn": {
    description:
      "nodes that join, leave, are killed, cut off and write, for --minutes 60; watched for memory, descriptors and streams",
    command: "deno run -A tests/mesh/churn.ts",
  },
};
