import { Failure } from "../../plugin/frame/failure";
import { verb, type Verb } from "../../plugin/frame/verb";
import { examine } from "../installation/doctor";

export const doctor = verb({
  name: "doctor",
  help: "Check that MySQLClusters can be created",
  switches: {},
  description: [
    "Submits a test MySQLCluster as a dry run. If it does not pass the admission webhooks, the command explains why.",
  ],
  examples: `
# Check the installation in the current context
porpoise doctor`,
  async run({ connect, output }) {
    const { api } = await connect();
    const obstacle = await examine(api, (line) => output.note(line));
    if (obstacle) throw new Failure(obstacle.what);
    output.lines(["The admission webhooks are working: a test MySQLCluster passed a dry run"]);
  },
}) as Verb;
