import { c, duplicateSocket, setSocketOption, SHUT_RDWR, SOCKET_OPTION } from "../../../os/libc/mod.ts";

const OPTIONS = [
  // Without it a handshake takes 44 ms instead of 1, and so does a second write that no request precedes.
  [SOCKET_OPTION.TCP_NODELAY, 1],
  // In seconds. A router would forget an idle stream, and neither end would notice.
  [SOCKET_OPTION.SO_KEEPALIVE, 1],
  [SOCKET_OPTION.TCP_KEEPIDLE, 25],
  [SOCKET_OPTION.TCP_KEEPINTVL, 10],
  // In ms. Linux would repeat unanswered bytes for 15 minutes.
  [SOCKET_OPTION.TCP_USER_TIMEOUT, 60_000],
] as const;

/**
 * Sets the options that Deno has no settings for, on a connection or, without `remote`, on a listener, and says whether it could.
 * An accepted socket has its listener's options (`inet_csk_clone_lock` in Linux).
 */
export function tuneSocket(local: Deno.Addr, remote?: Deno.Addr): boolean {
  return withSocket(
    local,
    remote,
    (fd) => OPTIONS.every(([option, value]) => setSocketOption(fd, option, value)),
  );
}

/**
 * Ends a connection whose TLS handshake is not done. `close()` alone leaves its socket open for as long as the other end
 * likes, and a process has only so many.
 */
export function hangUp(local: Deno.Addr, remote: Deno.Addr): boolean {
  return withSocket(local, remote, (fd) => c.shutdown(fd, SHUT_RDWR) === 0);
}

export function withSocket(
  local: Deno.Addr,
  remote: Deno.Addr | undefined,
  use: (fd: number) => boolean,
): boolean {
  const fd = duplicateSocket(local, remote);
  if (fd === undefined) return false;
  const isDone = use(fd);
  c.close(fd);
  return isDone;
}
