/** The format of a frame channel (frameChannel.ts) in both directions: one line of JSON per frame. */
import type { Duplex } from "node:stream";
import { StringDecoder } from "node:string_decoder";
import { isMap } from "../../api/kinds/isMap";
import { lineSplitter } from "../supervisor/protocol";

/**
 * A heartbeat can list every server UUID that the cluster ever had, at 39 bytes each. This limit allows
 * 400,000.
 */
export const MESSAGE_BYTES_MAX = 16 << 20;

export interface Frame {
  /** The port on which the sender's mysqld accepts other members. */
  readonly port?: string;
  readonly messages: readonly unknown[];
  /** In a response, the reason why a message was rejected. */
  readonly refused?: string;
}

/** `bodies` are the messages, already serialised as JSON. */
export function frameText(bodies: readonly string[], port: number | undefined, refused?: string): string {
  const rest = JSON.stringify({ port: port?.toString(), refused }).slice(1);
  return `{"messages":[${bodies.join()}]${rest === "}" ? "" : ","}${rest}\n`;
}

/** Returns undefined if the line is not a valid frame. */
export function frameIn(line: string): Frame | undefined {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    return undefined;
  }
  if (!isMap(value) || !Array.isArray(value["messages"])) return undefined;
  const textOf = (key: string): string | undefined =>
    typeof value[key] === "string" ? value[key] : undefined;
  return { messages: value["messages"], port: textOf("port"), refused: textOf("refused") };
}

/** An invalid or oversized frame closes the connection. */
export function readFrames(socket: Duplex, take: (frame: Frame) => void): void {
  const decoder = new StringDecoder("utf8");
  const split = lineSplitter(MESSAGE_BYTES_MAX);
  const framesIn = (piece: Buffer): (Frame | undefined)[] => {
    try {
      return split(decoder.write(piece)).map(frameIn);
    } catch {
      return [undefined];
    }
  };
  socket.on("data", (piece: Buffer) => {
    for (const frame of framesIn(piece))
      if (frame === undefined) socket.destroy(new Error("the peer sent an invalid or oversized frame"));
      else if (!socket.destroyed) take(frame);
  });
}
