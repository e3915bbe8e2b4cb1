/**
 * Borrows of files and folders: the pure rules, and their enforcement in the guard.
 *
 * @module
 */
export { type BorrowRequest, Borrows, type Loan } from "./borrows.ts";
