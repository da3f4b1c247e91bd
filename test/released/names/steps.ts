/** A running MySQLOperation is resumed from its status, so its step names and stored keys are stored state. */
import ts from "typescript";

/** Procedures define these names in upper-case constants and in functions that build a step's name. */
const DEFINITIONS = /^(?!\w*RIGHTS$)([A-Z_]+|step|stepOf|\w+Step|get\w+Key|backOf|writes)$/;

/** Lists the names in one file of capabilities/operations. `*` stands for an interpolated value. */
export function listStepNames(source: string): string[] {
  const names: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isTypeNode(node)) return;
    if (ts.isStringLiteral(node)) names.push(node.text);
    if (ts.isTemplateExpression(node))
      names.push(
        [node.head, ...node.templateSpans.map((span) => span.literal)].map(({ text }) => text).join("*"),
      );
    ts.forEachChild(node, visit);
  };
  ts.createSourceFile("procedure.ts", source, ts.ScriptTarget.Latest)
    .statements.filter(ts.isVariableStatement)
    .flatMap(({ declarationList }) => declarationList.declarations)
    .filter(({ name }) => ts.isIdentifier(name) && DEFINITIONS.test(name.text))
    .forEach(visit);
  // Sentences may be reworded, and phases are recorded from the CRD.
  return names.filter((name) => /[a-z]/i.test(name) && !/^ *[A-Z][a-z]|\.$/.test(name));
}
