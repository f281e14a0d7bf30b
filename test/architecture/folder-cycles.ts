import { isTest, target } from './import-rules.ts';
import type { Import } from './read-imports.ts';

/** Stands for the files that lie directly in a directory, which count as one unit beside its folders. */
const OWN_FILES = '.';

/** Folder → imported folder → one import that links them. */
type Graph = Map<string, Map<string, Import>>;

/**
 * One message for each directory of a package whose folders import each other in a cycle. A folder includes everything
 * below it, and type imports count. Tests and test support may import anything.
 */
export function folderCycles(imports: readonly Import[]): string[] {
  return [...graphsByDirectory(imports)].flatMap(([directory, graph]) => {
    const steps = findCycle(graph).map(stepText);
    return steps.length === 0 ? [] : [`folders of ${directory} import each other: ${steps.join('; ')}`];
  });
}

/** A message if source files import each other in a cycle. Type imports count here too. */
export function fileCycles(imports: readonly Import[]): string[] {
  const graph: Graph = new Map();
  for (const it of imports) {
    const imported = target(it);
    if (imported === undefined || isTest(it.file)) continue;
    graph.set(it.file, (graph.get(it.file) ?? new Map()).set(imported, it));
  }
  const steps = findCycle(graph).map(stepText);
  return steps.length === 0 ? [] : [`files import each other: ${steps.join('; ')}`];
}

function stepText({ file, line, specifier }: Import): string {
  return `${file}:${line} imports ${specifier}`;
}

function graphsByDirectory(imports: readonly Import[]): Map<string, Graph> {
  const graphs = new Map<string, Graph>();
  for (const it of imports) {
    const imported = target(it);
    if (imported === undefined || isTest(it.file) || !/^packages\/[^/]+\/src\//.test(imported)) continue;
    const from = it.file.split('/').slice(0, -1);
    const to = imported.split('/').slice(0, -1);
    let depth = 0;
    while (depth < from.length && from[depth] === to[depth]) depth++;
    const [importer = OWN_FILES, other = OWN_FILES] = [from[depth], to[depth]];
    if (importer === other) continue;
    const directory = from.slice(0, depth).join('/');
    const graph: Graph = graphs.get(directory) ?? new Map();
    graphs.set(directory, graph.set(importer, (graph.get(importer) ?? new Map()).set(other, it)));
  }
  return graphs;
}

/** The imports along a shortest cycle; empty when there is none. */
function findCycle(graph: Graph): Import[] {
  const cycles = [...graph.keys()].flatMap((start) => {
    const paths = new Map<string, Import[]>([[start, []]]);
    for (const [folder, path] of paths) {
      for (const [next, it] of graph.get(folder) ?? []) {
        if (next === start) return [[...path, it]];
        if (!paths.has(next)) paths.set(next, [...path, it]);
      }
    }
    return [];
  });
  return cycles.toSorted((a, b) => a.length - b.length)[0] ?? [];
}
