/** What a 9P server must do, in short: each test belongs to one of these rules. tests/conformance/README.md shows them with results. */
export const RULE_TEXTS: Readonly<Record<string, string>> = {
  R01: "Tversion comes first. Later in a session it ends all requests, and frees all fids and locks",
  R02: "An unknown version is answered with `unknown` or a known version, never with an error",
  R03: "msize counts the whole message. The server answers the client's or less, and accepts 256 and more",
  R04: "A frame shorter than 7 bytes or longer than msize closes its connection, and no other",
  R05: "A request with a tag that is in flight is an error. The first request goes on",
  R06: "A read that waits holds up no other request",
  R07: "Malformed messages, and types that are not requests, give an error or close the connection",
  R08: "Attaching to a fid in use is an error. So is Tauth where no authentication is needed",
  R09: "A validated afid serves several attaches by the same user to the same tree",
  R10: "In 9P2000.u and .L the number of a user wins over the name. Each attach acts as its own user",
  R11: "Attaching to a tree that is not exported is an error, which does not tell what exists",
  R12: "A walk without names clones the fid. A walk has at most 16 names",
  R13:
    "If the first name of a walk fails, the walk is an error. If a later one fails, the reply is shorter and no fid changes",
  R14:
    "A walk to another fid that is in use is an error. A walk to the same fid happens completely or not at all",
  R15: "`..` at the root of the attach stays there",
  R16: "An open fid can be walked to another fid, as Linux does, and not to itself",
  R17: "After a short walk Linux clunks the new fid: that is an error, and nothing more",
  R18:
    "Names that are empty, contain `/` or NUL, or are not UTF-8 are refused. Nobody can create `.` or `..`. No name is cut",
  R19:
    "A file keeps its qid path when it is renamed, and no other file gets it. The version changes with each write",
  R20:
    "Control files have version 0 and length 0, so that Linux does not cache them. Stored files have versions that grow",
  R21:
    "Opening an open fid is an error. Truncating needs write permission. Append-only files ignore truncation and offsets",
  R22: "ORCLOSE removes the file at clunk. Permissions are checked at open, and not later",
  R23: "A file for exclusive use (DMEXCL) is open once, for all clients together",
  R24: "Tcreate limits permissions by those of the directory. An existing name is an error",
  R25: "iounit is 0, or at most msize − 24",
  R26: "A count is limited to what fits into a reply. Offsets near 2^64 do not overflow",
  R27: "A read at the end gives 0 bytes. Reading a fid that is not open is an error",
  R28: "In 9P2000 and .u a directory is read from 0 or from where the last read ended, in whole entries",
  R29: "Treaddir lists each name once, also while others change the directory",
  R30: "Tflush never fails. The reply to the flushed request comes before Rflush or not at all",
  R31: "A flush ends a waiting read at once. Otherwise Linux could not kill the process that reads",
  R32: "A request that was done before it was flushed gets its reply",
  R33: "Tclunk and Tremove free the fid even if they fail. Tunlinkat frees none",
  R34:
    "Twstat changes all fields or none. Renaming replaces an existing file, as 9pfuse needs; a `strict` listener refuses that",
  R35: "The name of the root in a stat is `/`",
  R36: "9P2000.u carries error numbers, links, devices, fifos and the numbers of owners",
  R37: "An error in 9P2000.L is the error number of Linux",
  R38:
    "Tgetattr marks only attributes that it fills. Tsetattr keeps nanoseconds, and sets the server's time on request",
  R39: "A removed file goes on working through all its fids while it is open",
  R40: "Names are made, moved and removed through an open fid of the directory, with the errors of Linux",
  R41: "A lock request that waits is answered when the lock is free. Locks end with their fid and connection",
  R42: "An extended attribute is set at clunk, completely or not at all",
  R43: "Tfsync is answered when the data is on disk, else with an error",
  R44: "Qid paths are unique in the whole tree, below 2^53, and the same after reconnecting",
  R45: "After a rename, fids of the file and of everything below a renamed directory go on working",
  R46: "Tclunk, Tversion and lost connections that race with other requests leave nothing behind",
  R47: "Each error has one fixed text, which 9pfuse and Linux turn into the right number",
  R48: "A version that extends a known one is answered with the known one",
};
