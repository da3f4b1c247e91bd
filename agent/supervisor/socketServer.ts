/** The Unix socket that the agent connects to. A new connection replaces the previous one. */
import { createServer, type Server, type Socket } from "node:net";
import { rmSync } from "node:fs";
import { createLineSplitter, type MessageFromSupervisor, type MessageToSupervisor } from "./protocol";

export class SupervisorSocketServer {
  private peer: Socket | undefined;
  private readonly server: Server;

  constructor(
    path: string,
    private readonly onMessage: (message: MessageToSupervisor, isCurrent: () => boolean) => void,
    private readonly onConnect: () => void,
  ) {
    rmSync(path, { force: true });
    this.server = createServer((socket) => this.accept(socket));
    this.server.listen(path);
  }

  onListening(callback: () => void): void {
    this.server.once("listening", callback);
  }

  send(message: MessageFromSupervisor): void {
    this.peer?.write(`${JSON.stringify(message)}\n`);
  }

  close(): void {
    this.peer?.destroy();
    this.server.close();
  }

  private accept(socket: Socket): void {
    this.peer?.destroy(); // An older agent must no longer give commands.
    this.peer = socket;
    const isCurrent = (): boolean => this.peer === socket;
    const split = createLineSplitter();
    socket.setEncoding("utf8");
    socket.on("data", (chunk: string) => {
      if (!isCurrent()) return;
      try {
        // Only the pod's own agent writes here, so messages are trusted to follow the protocol.
        for (const line of split(chunk)) this.onMessage(JSON.parse(line) as MessageToSupervisor, isCurrent);
      } catch {
        socket.destroy();
      }
    });
    socket.on("close", () => {
      if (isCurrent()) this.peer = undefined;
    });
    socket.on("error", () => undefined);
    this.onConnect();
  }
}
