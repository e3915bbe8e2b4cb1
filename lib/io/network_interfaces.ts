import { NineError, reasonOf } from "../../os/mod.ts";

/** `Deno.networkInterfaces`, with an error that names the requirement: getifaddrs(3) asks the kernel through a netlink socket. */
export function networkInterfaces(): Deno.NetworkInterfaceInfo[] {
  try {
    return Deno.networkInterfaces();
  } catch (thrown) {
    throw new NineError(
      "EOPNOTSUPP",
      `Cannot list this machine's network addresses, which needs a netlink socket: ${reasonOf(thrown)}. ` +
        "Allow AF_NETLINK in the systemd unit's RestrictAddressFamilies=, or in the container's seccomp filter",
    );
  }
}
