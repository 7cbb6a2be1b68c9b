package dev.queencell.tidy;

import com.sun.source.util.JavacTask;
import java.net.URI;
import java.util.List;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/** A tracked file as the input of the compiler's own parser. */
final class JavaSource extends SimpleJavaFileObject {
  private final String text;

  private JavaSource(Tracked file) {
    super(URI.create("string:///" + file.path()), JavaFileObject.Kind.SOURCE);
    this.text = file.text();
  }

  /** A task that can parse these files, of which there is at least one. */
  static JavacTask task(List<Tracked> files) {
    var sources = files.stream().map(JavaSource::new).toList();
    return (JavacTask)
        ToolProvider.getSystemJavaCompiler()
            .getTask(null, null, diagnostic -> {}, List.of("-proc:none"), null, sources);
  }

  @Override
  public CharSequence getCharContent(boolean ignoreEncodingErrors) {
    return text;
  }
}
