/**
 * Makes SIGUSR1 do nothing. Deno would open its inspector on 127.0.0.1:9229, through which every user of the machine could run
 * code in this process, and it has no flag against that.
 *
 * Deno starts to listen 500 ms after its start, also while it still loads the program. So this module is run by `--preload`,
 * and imports nothing.
 *
 * With its first listener, Deno also catches SIGHUP and then ends. So this module ignores it again under nohup.
 */
const SIGHUP = 1;
const SIGUSR1 = 10;
const SIG_IGN = Deno.UnsafePointer.create(1n);

// Deno installs its handler once, for the first listener of a signal (`register` in ext/signals/lib.rs). That must be now, or it
// would later replace the handler below.
Deno.addSignalListener("SIGUSR1", () => {});

const libc = Deno.dlopen("libc.so.6", {
  /** `sighandler_t signal(int signum, sighandler_t handler);` */
  signal: { parameters: ["i32", "pointer"], result: "pointer" },
  /** The address of a function that has no effect, and is safe in a signal handler. */
  getpid: { type: "pointer" },
});
// Not SIG_IGN: programs that this process starts would inherit that.
libc.symbols.signal(SIGUSR1, libc.symbols.getpid);
if (Deno.env.has("LUX9_NOHUP")) libc.symbols.signal(SIGHUP, SIG_IGN);
