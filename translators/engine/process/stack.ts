/**
 * The stack of a process's main thread, which Linux usually lets grow to 8 MiB. A Worker's has room for only 256 KiB of a guest,
 * which is fewer than 300 calls of QuickJS.
 */
export const THREAD_STACK_BYTES = 8 * 1024 * 1024;
/** V8 ends the process if a guest calls the host from deeper than this. */
export const STACK_KIB = 7 * 1024;
export const GUEST_STACK_BYTES = 6 * 1024 * 1024;
