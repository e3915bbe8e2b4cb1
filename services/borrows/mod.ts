/**
 * The files of `/borrows`.
 *
 * @module
 */
export { borrowFiles } from "./borrow_files.ts";
