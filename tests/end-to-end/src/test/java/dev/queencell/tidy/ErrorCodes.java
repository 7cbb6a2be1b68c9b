package dev.queencell.tidy;

import com.sun.source.tree.AssignmentTree;
import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.ConditionalExpressionTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.ParenthesizedTree;
import com.sun.source.tree.ReturnTree;
import com.sun.source.tree.SwitchExpressionTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.lang.model.element.Modifier;

/**
 * The error codes that Java sources can send, and those that a page lists.
 *
 * <p>In the sources, a code is a text that is given to something named {@code code}: a parameter, a
 * variable, a method's result or a JSON field. Calls are matched with their declarations by name
 * and number of arguments, since the sources are parsed and not compiled.
 */
final class ErrorCodes extends TreeScanner<Void, Void> {
  private static final String CODE = "code";
  private static final String QUOTED_CODE = '"' + CODE + '"';

  /** The codes of SQS, which begin with a capital, and sentences are no codes of this API. */
  private static final Pattern SHAPE = Pattern.compile("[a-z][a-z0-9_]*");

  private static final Pattern QUOTED = Pattern.compile("`([^`]+)`");

  private record Signature(String name, List<String> parameters) {}

  private record Call(String name, List<? extends ExpressionTree> arguments) {}

  private final List<Signature> signatures = new ArrayList<>();
  private final List<Call> calls = new ArrayList<>();
  private final Map<String, String> constants = new HashMap<>();

  /** The expressions that become a code in another way than as an argument. */
  private final List<Tree> assigned = new ArrayList<>();

  private String className = "";
  private String methodName = "";

  private ErrorCodes() {}

  /** A code that is put together in an unknown way is in the result as its source text. */
  static Set<String> sentBy(List<Tracked> sources) throws IOException {
    var scanner = new ErrorCodes();
    scanner.scan(JavaSource.task(sources).parse(), null);
    return new TreeSet<>(
        Stream.concat(scanner.assigned.stream(), scanner.argumentsFor(CODE))
            .flatMap(scanner::values)
            .toList());
  }

  /** The quoted words in the first column of the page's tables. */
  static Set<String> listedIn(Tracked page) {
    return new TreeSet<>(
        page.lines().stream()
            .filter(line -> line.startsWith("| `"))
            .flatMap(line -> QUOTED.matcher(line.split("\\|", -1)[1]).results())
            .map(found -> found.group(1))
            .toList());
  }

  private Stream<Tree> argumentsFor(String parameter) {
    return signatures.stream()
        .filter(signature -> signature.parameters().contains(parameter))
        .flatMap(signature ->
            calls.stream()
                .filter(call -> call.name().equals(signature.name()))
                .map(Call::arguments)
                .filter(arguments -> arguments.size() == signature.parameters().size())
                .map(arguments -> arguments.get(signature.parameters().indexOf(parameter))));
  }

  private Stream<String> values(Tree tree) {
    return switch (tree) {
      case LiteralTree literal -> shaped(literal.getValue());
      case IdentifierTree _, MemberSelectTree _ -> shaped(constants.get(lastName(tree)));
      case ParenthesizedTree inner -> values(inner.getExpression());
      case ConditionalExpressionTree choice ->
          Stream.of(choice.getTrueExpression(), choice.getFalseExpression()).flatMap(this::values);
      case SwitchExpressionTree choice ->
          choice.getCases().stream().flatMap(branch -> values(branch.getBody()));
      case BinaryTree sum -> joined(sum);
      case null, default -> Stream.empty();
    };
  }

  /** Codes like {@code kv_disabled}, whose first word is a family of routes or a switch. */
  private Stream<String> joined(BinaryTree sum) {
    if (!(sum.getRightOperand() instanceof LiteralTree ending)) {
      return Stream.of(sum.toString());
    }
    var beginnings =
        switch (sum.getLeftOperand().toString()) {
          case "family" -> argumentsFor("family").flatMap(this::values);
          case "kind.rowName()" ->
              calls.stream()
                  .filter(call -> call.name().equals("refuseIfPaused"))
                  .map(call -> lastName(call.arguments().getFirst()).toLowerCase(Locale.ROOT));
          default -> Stream.of(sum.getLeftOperand() + " + ");
        };
    return beginnings.map(beginning -> beginning + ending.getValue());
  }

  private static Stream<String> shaped(Object value) {
    return value instanceof String text && SHAPE.matcher(text).matches()
        ? Stream.of(text)
        : Stream.empty();
  }

  private static String lastName(Tree tree) {
    return tree instanceof MemberSelectTree member
        ? member.getIdentifier().toString()
        : tree.toString();
  }

  /** A variable that is no text, such as a status code, has the empty name here. */
  private static List<String> names(Stream<? extends VariableTree> variables) {
    return variables
        .map(one -> one.getType().toString().equals("String") ? one.getName().toString() : "")
        .toList();
  }

  @Override
  public Void visitClass(ClassTree type, Void nothing) {
    var outer = className;
    className = type.getSimpleName().toString();
    if (type.getKind() == Tree.Kind.RECORD) {
      var components =
          type.getMembers().stream()
              .filter(VariableTree.class::isInstance)
              .map(VariableTree.class::cast)
              .filter(field -> !field.getModifiers().getFlags().contains(Modifier.STATIC));
      signatures.add(new Signature(className, names(components)));
    }
    super.visitClass(type, null);
    className = outer;
    return null;
  }

  @Override
  public Void visitMethod(MethodTree method, Void nothing) {
    var outer = methodName;
    methodName = method.getReturnType() == null ? className : method.getName().toString();
    signatures.add(new Signature(methodName, names(method.getParameters().stream())));
    super.visitMethod(method, null);
    methodName = outer;
    return null;
  }

  @Override
  public Void visitVariable(VariableTree variable, Void nothing) {
    var name = variable.getName().toString();
    if (name.equals(CODE)) {
      assigned.add(variable.getInitializer());
    } else if (variable.getModifiers().getFlags().contains(Modifier.STATIC)
        && variable.getInitializer() instanceof LiteralTree literal
        && literal.getValue() instanceof String text) {
      constants.put(name, text);
    }
    return super.visitVariable(variable, null);
  }

  @Override
  public Void visitAssignment(AssignmentTree assignment, Void nothing) {
    if (lastName(assignment.getVariable()).equals(CODE)) {
      assigned.add(assignment.getExpression());
    }
    return super.visitAssignment(assignment, null);
  }

  @Override
  public Void visitReturn(ReturnTree result, Void nothing) {
    if (methodName.equals(CODE)) {
      assigned.add(result.getExpression());
    }
    return super.visitReturn(result, null);
  }

  @Override
  public Void visitNewClass(NewClassTree creation, Void nothing) {
    calls.add(new Call(lastName(creation.getIdentifier()), creation.getArguments()));
    return super.visitNewClass(creation, null);
  }

  @Override
  public Void visitMethodInvocation(MethodInvocationTree call, Void nothing) {
    var name = lastName(call.getMethodSelect());
    var arguments = call.getArguments();
    calls.add(new Call(name, arguments));
    boolean setsField =
        switch (name) {
          case "put" ->
              arguments.size() == 2 && arguments.getFirst().toString().equals(QUOTED_CODE);
          case "string" -> call.toString().contains("field(" + QUOTED_CODE + ").string(");
          default -> false;
        };
    if (setsField) {
      assigned.add(arguments.getLast());
    }
    return super.visitMethodInvocation(call, null);
  }
}
