package dev.queencell.tidy;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Measures the length of Java methods with the compiler's own parser. */
final class JavaSizes {
  static final int METHOD_LINES_MAX = 70;

  private JavaSizes() {}

  /**
   * The methods that are too long, each once as {@code path#method}.
   *
   * @param files Java sources that parse
   */
  static Set<String> tooLong(List<Tracked> files) throws IOException {
    var found = new TreeSet<String>();
    var sources = files.stream().filter(file -> file.lines().size() > METHOD_LINES_MAX).toList();
    if (sources.isEmpty()) {
      return found;
    }
    var task = JavaSource.task(sources);
    var trees = Trees.instance(task);
    for (var unit : task.parse()) {
      new TreePathScanner<Void, Void>() {
        @Override
        public Void visitMethod(MethodTree method, Void nothing) {
          if (length(trees, unit, method) > METHOD_LINES_MAX) {
            found.add(path(unit) + "#" + method.getName());
          }
          return super.visitMethod(method, null);
        }
      }.scan(unit, null);
    }
    return found;
  }

  private static long length(Trees trees, CompilationUnitTree unit, MethodTree method) {
    var positions = trees.getSourcePositions();
    var lines = unit.getLineMap();
    long first = lines.getLineNumber(positions.getStartPosition(unit, method));
    long last = lines.getLineNumber(positions.getEndPosition(unit, method));
    return last - first + 1;
  }

  private static String path(CompilationUnitTree unit) {
    return unit.getSourceFile().toUri().getPath().substring(1);
  }
}
