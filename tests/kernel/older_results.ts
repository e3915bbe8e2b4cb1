/** Importing this hides from the process the results that Linux 4.18 does not give, which a seccomp filter cannot do. */
import { abi, Capability, Fuse, Opcode } from "../../faces/fuse/kernel/abi.ts";
import { FuseSession } from "../../faces/fuse/mod.ts";
import { stat } from "../../servers/host/libc/mod.ts";

Object.defineProperty(stat, "isMountRoot", { get: () => undefined });

const { readTextFileSync } = Deno;
Deno.readTextFileSync = (path) => {
  const text = readTextFileSync(path);
  return `${path}`.includes("/fdinfo/") ? text.replace(/^ino:.*\n/m, "") : text;
};

const { receive } = FuseSession.prototype;
FuseSession.prototype.receive = function (bytes, view): void {
  const { opcode } = abi.in_header.read(view, 0);
  const at = abi.in_header.bytes;
  if (opcode === Opcode.INIT) {
    const flags = abi.init_in.read(view, at).flags & (Capability.MAX_PAGES - 1);
    abi.init_in.write(view, at, { minor: 27, flags });
  } else if (opcode === Opcode.WRITE) {
    const write_flags = abi.write_in.read(view, at).write_flags & ~Fuse.WRITE_KILL_SUIDGID;
    abi.write_in.write(view, at, { write_flags });
  }
  receive.call(this, bytes, view);
};
