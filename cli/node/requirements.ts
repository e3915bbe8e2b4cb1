/** The features that need more of the kernel than a node does. docs/reference/requirements.md has a row for each. */
import { Buffer } from "node:buffer";
import { type KernelFeatures, mountDevice, readFeatures } from "../../faces/fuse/mod.ts";
import { startSandbox } from "../../faces/sandbox/mod.ts";
import { networkInterfaces } from "../../lib/io/network_interfaces.ts";
import { canBroker, LANDLOCK_SINCE, landlockAbi, whyUnconfinable } from "../../lib/supervisor/confine/mod.ts";
import { AF_INET6, c, errno, failure, OPEN, SOCK_STREAM } from "../../os/libc/mod.ts";
import { exists, reasonOf } from "../../os/mod.ts";
import { temporaryFolder } from "../base/machine_paths.ts";
import { findFusermount, fuseMissing } from "../mount/fuse_missing.ts";
import { unmount } from "../mount/unmount.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { usableMemoryBytes } from "../../lib/usable_memory.ts";

export interface Requirement {
  /** Its name in `lux9 doctor`. */
  readonly name: string;
  readonly feature: string;
  readonly needs: string;
  /** What happens on a machine that lacks it. */
  readonly otherwise: string;
  /** Tries it on this machine. Returns or throws the reason if it is missing. */
  probe(): string | undefined | Promise<string | undefined>;
}

export const REQUIREMENTS: readonly Requirement[] = [
  {
    name: "memory",
    feature: "translators that use up to 2 GiB, as for large inputs",
    needs: "4 GiB of memory and swap space together",
    otherwise:
      "A run gets half of the machine's total, and fails with ENOMEM beyond that. 1 GB is enough for ordinary use",
    probe() {
      const bytes = usableMemoryBytes({ withSwap: true });
      return bytes < 4 * 1024 ** 3 ? `this machine has ${bytesText(bytes)}` : undefined;
    },
  },
  {
    name: "large appends",
    feature: "atomic appends of up to 1 MiB in a mount",
    needs: "Linux 4.20",
    otherwise: "An append of more than 124 KiB can be split by another client's append",
    probe: () => probeFuse("hasLargeRequests"),
  },
  {
    name: "streams",
    feature: "concurrent calls on a serial line or network connection in a mount",
    needs: "Linux 5.16",
    otherwise:
      "A close waits for a blocked write. Before Linux 5.2, a write may also wait for a read on its descriptor",
    probe: () => probeFuse("hasIndependentStreams"),
  },
  {
    name: "mmap",
    feature: "in a mount, shared mappings of views, control files and files opened for appending",
    needs: "Linux 6.6",
    otherwise:
      "Such mappings fail with ENODEV. Private mappings, and shared mappings of other files, still work",
    probe: () => probeFuse("mapsDirectFiles"),
  },
  {
    name: "confinement",
    feature: "isolation of servers, devices, /net, js and installed translators",
    needs: "Landlock (Linux 5.13, built with it, and with landlock in lsm=), and vm.memfd_noexec below 2",
    otherwise:
      "Only wasmtime isolates translators. Without Landlock, a server starts only if withoutLandlock in " +
      "lux9.yaml names it. With vm.memfd_noexec=2, none starts",
    probe: () => whyUnconfinable(),
  },
  {
    name: "server renames",
    feature: "servers that move a file to another folder",
    needs: "Linux 5.19, if the kernel has Landlock",
    otherwise: "The move fails with EXDEV, so mv copies the file instead",
    probe() {
      const abi = landlockAbi();
      return abi > 0 && abi < LANDLOCK_SINCE.refer ? `Landlock has only ABI ${abi}` : undefined;
    },
  },
  {
    name: "server network",
    feature: "/net, Modbus over TCP, and servers that connect or listen",
    needs: "Linux 5.9, and kernel.yama.ptrace_scope below 2 (below 3 for root)",
    otherwise:
      "On an older kernel these servers do not start. With a higher ptrace_scope their connections are refused",
    probe: probeBroker,
  },
  {
    name: "sandbox",
    feature: "lux9 exec, lux9 enter and the jobs of /cpu",
    needs: "bubblewrap, user namespaces and Linux 5.3 (5.6 for recent builds of bubblewrap)",
    otherwise: "These commands fail and name the cause. No command runs without its sandbox",
    probe: probeSandbox,
  },
  {
    name: "netlink",
    feature: "finding this machine's addresses, for the mesh, links and HTTPS certificates",
    needs: "netlink sockets",
    otherwise: "These features fail, and the rest of the node runs",
    probe: () => void networkInterfaces(),
  },
  {
    name: "IPv6",
    feature: "listeners and members at IPv6 addresses",
    needs: "IPv6 sockets",
    otherwise: "The mesh uses only IPv4",
    probe() {
      const fd = c.socket(AF_INET6, SOCK_STREAM | OPEN.CLOEXEC, 0);
      if (fd < 0) throw failure(errno(), "Cannot make an IPv6 socket");
      c.close(fd);
      return;
    },
  },
];

let fuseFeatures: Promise<KernelFeatures> | undefined;

async function probeFuse(feature: keyof KernelFeatures): Promise<string | undefined> {
  if (fuseMissing() !== undefined) return "unknown, as FUSE is not ready";
  try {
    const features = await (fuseFeatures ??= readFeaturesOfTrialMount());
    return features[feature] ? undefined : "this kernel's FUSE protocol is too old";
  } catch (thrown) {
    return `unknown, as a trial mount failed: ${reasonOf(thrown)}`;
  }
}

/** The kernel announces its FUSE features only to a new mount. */
async function readFeaturesOfTrialMount(): Promise<KernelFeatures> {
  await using made = new AsyncDisposableStack();
  const folder = await Deno.realPath(
    await Deno.makeTempDir({ dir: temporaryFolder(), prefix: "lux9-doctor-" }),
  );
  made.defer(() => Deno.remove(folder));
  const fusermount = findFusermount();
  const fd = await mountDevice({
    folder,
    source: "lux9-doctor",
    allowOther: false,
    readOnly: true,
    fusermount,
  });
  made.defer(() => unmount(folder, true));
  made.defer(() => void c.close(fd));
  return readFeatures(fd);
}

/** The broker reads the arguments of a server's calls from its memory, which Yama can forbid. */
function probeBroker(): string | undefined {
  if (!canBroker()) return "this kernel's seccomp cannot hand a socket to a server";
  const SETTING = "/proc/sys/kernel/yama/ptrace_scope";
  const scope = exists(SETTING) ? Number(Deno.readTextFileSync(SETTING)) : 0;
  return scope >= (Deno.uid() === 0 ? 3 : 2) ? `kernel.yama.ptrace_scope is ${scope}` : undefined;
}

async function probeSandbox(): Promise<string | undefined> {
  using opened = new DisposableStack();
  const nothing = opened.adopt(c.open(Buffer.from("/dev/null\0"), OPEN.RDWR | OPEN.CLOEXEC, 0), c.close);
  const sandbox = await startSandbox({
    name: "doctor",
    command: ["true"],
    binds: [],
    stdio: [nothing, nothing, nothing],
  });
  const { code, reason } = await sandbox.exited;
  return code === 0 ? undefined : reason ?? `a trial command exited with code ${code}`;
}
