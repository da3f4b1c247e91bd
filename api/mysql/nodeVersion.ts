/** Checks that the Node.js which is copied into MySQL's containers can run there. Pure. */
import { COMPONENT_IMAGES, type InstallationImages } from "./images";

/** From this major version on, Node.js needs libatomic.so.1, which the official MySQL image lacks. */
const FIRST_MAJOR_WITH_LIBATOMIC = 25;

export interface NodeVersionProblem {
  readonly message: string;
  /** False if the installation has a MySQL image of its own, which may contain the library. */
  readonly isFatal: boolean;
}

/** @param version the version of Node.js in `images.node`; defaults to the one in its tag. */
export function findNodeVersionProblem(
  images: InstallationImages,
  version = /(?:^|\/)node:(\d\d)\b/.exec(images.node)?.[1],
): NodeVersionProblem | undefined {
  if (images.porpoise !== "" || version === undefined) return undefined;
  if (parseInt(version, 10) < FIRST_MAJOR_WITH_LIBATOMIC) return undefined;
  return {
    message:
      `${COMPONENT_IMAGES.node.envVariable}: ${images.node} contains Node.js ${version}, which needs libatomic.so.1. ` +
      "The official MySQL image lacks that library, so MySQL pods would not start. Use an image of Node.js 22 or 24.",
    isFatal: images.engine === COMPONENT_IMAGES.engine.defaultImage,
  };
}
