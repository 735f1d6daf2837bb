// The source of an application as a tree. A node is a statement, or a block that has further nodes.

/** A statement that shrinking may remove. Lines that are only valid together form one statement. */
export const statement = (...lines) => ({ lines, children: [], closing: [] });

export const block = (opening, children, closing = '}') => ({ lines: [opening], children, closing: [closing] });

/** Makes a node that shrinking keeps, although it may remove the children. */
export const fixed = (node) => ({ ...typeof node === 'string' ? statement(node) : node, isFixed: true });

const linesOf = (nodes) => nodes.flatMap(({ lines, children, closing }) => [
  ...lines, ...linesOf(children).map((line) => `  ${line}`), ...closing,
]);

export const textOf = (nodes) => linesOf(nodes).join('\n');

/** The nodes at this depth that shrinking may remove. */
export const removableAt = (nodes, depth) => (depth === 0
  ? nodes.filter(({ isFixed }) => !isFixed)
  : nodes.flatMap(({ children }) => removableAt(children, depth - 1)));

export const without = (nodes, removed) => nodes.filter((node) => !removed.includes(node))
  .map((node) => ({ ...node, children: without(node.children, removed) }));
