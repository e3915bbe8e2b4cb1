/**
 * Names, directories, statx and inotify through libc, for the host server and for plain folders.
 *
 * @module
 */
export { attribute, component, EMPTY, path, procfd } from "./cstring.ts";
export { DIRENTS, eachDirent } from "./dirent.ts";
export { IN, Inotify, type InotifyEvent } from "./inotify.ts";
export { stat, statAt, statFd } from "./statx.ts";
