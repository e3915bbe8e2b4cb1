/**
 * Streams between members that outlast their connections (docs/design/network.md#resumable-streams).
 *
 * @module
 */
export { FRAME_HEAD_BYTES, frameHead, FrameParser } from "./frames.ts";
export { ResumableStream } from "./resumable_stream.ts";
export { ResumableStreams, RESUME_TIMEOUT_MS } from "./resumable_streams.ts";
