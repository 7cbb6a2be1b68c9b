package dev.queencell.measure.page;

import com.samskivert.mustache.Mustache;
import dev.queencell.measure.figure.Figure;
import dev.queencell.measure.figure.Figures;
import dev.queencell.measure.figure.Group;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.series.Climb;
import dev.queencell.measure.series.Comparison;
import dev.queencell.measure.series.Comparisons;
import dev.queencell.measure.series.Measured;
import dev.queencell.measure.summary.Flatness;
import dev.queencell.platform.Resources;
import dev.queencell.platform.token.Sha256;
import java.io.IOException;
import java.io.StringReader;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Renders the benchmark report as one HTML file, and as Markdown for a pull request. Both use
 * templates, which escape whatever comes from a file.
 *
 * <p>The HTML file is self-contained: it embeds its style, its script and the chart library. Its
 * content security policy allows only the two scripts, by their hashes, and forbids every request,
 * so that even text that got past the escaping could neither run nor load anything.
 */
public final class Page {
  private static final String CHART_POM = "/META-INF/maven/org.mvnpm/echarts/pom.properties";
  private static final Pattern SPECIAL_IN_MARKDOWN = Pattern.compile("[\\\\`*_{}\\[\\]>()#|~!$@]");

  private final Findings findings;
  private final List<Group> groups;

  /** The values that the templates use, by name. */
  private final Map<String, Object> page = new HashMap<>();

  /** The report about all that lies in some folders. */
  public Page(String title, Instant made, Measured measured) {
    var points = measured.points();
    // The points of a ladder over tenants differ in more than their rate and their target.
    boolean ofRates = measured.capacities().isEmpty();
    var ladders = Climb.of(measured).stream().filter(one -> ofRates || one.isJudged()).toList();
    var comparisons =
        ofRates || !measured.comparisons().isEmpty()
            ? Comparisons.in(measured)
            : List.<Comparison>of();
    findings = Findings.of(measured, comparisons);
    // A paired run's own numbers and charts over time are of both sides together.
    boolean mixesSides =
        !points.isEmpty()
            && points.stream()
                .allMatch(run -> comparisons.stream().anyMatch(one -> one.alternatesIn(run)));
    var leadingGroups = new ArrayList<>(Figures.ofTenants(measured));
    var pointGroups = new ArrayList<Group>();
    (mixesSides ? leadingGroups : pointGroups)
        .addAll(Figures.overall(points, ladders, comparisons));
    pointGroups.addAll(Figures.overTime(points));
    var compared = Figures.numbered(comparisons, ComparisonSection::new);
    var comparedGroups = compared.stream().map(ComparisonSection::group).toList();
    groups = Stream.of(comparedGroups, leadingGroups, pointGroups).flatMap(List::stream).toList();
    page.put("comparisons", compared);
    page.put("leadingGroups", leadingGroups);
    page.put("mixesSides", mixesSides);
    page.put(
        "tenants",
        Stream.concat(
                measured.capacities().values().stream().map(TenantSection::ofCapacity),
                measured.neighbours().values().stream().map(TenantSection::ofNeighbours))
            .toList());
    page.put("hasPoints", !points.isEmpty());
    page.put("title", title);
    page.put("scratch", Findings.scratchCell(points).stream().toList());
    page.put("made", made);
    page.put("findings", findings);
    page.put("flatness", flatness(points, comparisons));
    page.put("points", Tables.points(points));
    page.put("costs", Tables.costs(points));
    page.put("ladders", ladders.stream().filter(Climb::isJudged).map(Page::ladder).toList());
    page.put("groups", pointGroups);
    page.put("overTime", figures().stream().anyMatch(one -> one.axis() == Figure.Axis.SECONDS));
    page.put("single", points.size() == 1);
    page.put("manyPoints", points.size() > Figures.POINTS_OVER_TIME_MAX);
    page.put("pointsOverTimeMax", Figures.POINTS_OVER_TIME_MAX);
    page.put("waits", Tables.waits(points));
    page.put("budgets", BudgetTables.of(points));
    page.put("identity", Identity.of(points));
    page.put("settings", Identity.settings(points));
  }

  /** A single point also says why it has no verdict, unless it answers another question. */
  private static List<String> flatness(List<Point> points, List<Comparison> comparisons) {
    if (points.size() == 1 && comparisons.isEmpty()) {
      return List.of(Flatness.sentence(points.getFirst()));
    }
    return points.stream()
        .filter(Flatness::isJudged)
        .map(point -> point.label() + ": " + Flatness.sentence(point))
        .toList();
  }

  private static Map<String, Object> ladder(Climb one) {
    return Map.of("title", one.title(), "ceiling", one.ceiling(), "table", Tables.ladder(one));
  }

  /** The verdict in one line. */
  public String headline() {
    return findings.headline();
  }

  public List<Figure> figures() {
    return groups.stream().flatMap(group -> group.figures().stream()).toList();
  }

  public String html() throws IOException {
    var library = closed(chartLibrary());
    var script = closed(Resources.text(Page.class, "report.js"));
    page.put("figures", FigureData.json(groups));
    page.put("style", Resources.text(Page.class, "report.css"));
    page.put("library", library);
    page.put("script", script);
    page.put("libraryHash", hash(library));
    page.put("scriptHash", hash(script));
    return rendered(Mustache.compiler().escapeHTML(true), "report", "table");
  }

  /** The verdict and the tables, without the figures. */
  public String markdown() {
    var compiler = Mustache.compiler().withEscaper(Page::escapedInMarkdown);
    return rendered(compiler, "markdown", "markdown-table");
  }

  private String rendered(Mustache.Compiler compiler, String template, String table) {
    var tables = Resources.text(Page.class, table + ".mustache");
    return compiler
        .withLoader(name -> new StringReader(tables))
        .compile(Resources.text(Page.class, template + ".mustache"))
        .execute(page);
  }

  /** Characters that Markdown or HTML would read are escaped. */
  static String escapedInMarkdown(String plain) {
    var text = plain.replace("&", "&amp;").replace("<", "&lt;").replaceAll("\\p{Cc}", " ");
    return SPECIAL_IN_MARKDOWN.matcher(text).replaceAll("\\\\$0");
  }

  /** A script without a closing tag of its own element. */
  private static String closed(String script) {
    return script.replace("</script", "<\\/script");
  }

  private static String hash(String script) {
    return Base64.getEncoder().encodeToString(Sha256.of(script));
  }

  /** The "common" build of ECharts, which lacks the series type "lines" of CVE-2026-45249. */
  private static String chartLibrary() throws IOException {
    var properties = new Properties();
    properties.load(new StringReader(Resources.text(Page.class, CHART_POM)));
    return Resources.text(
        Page.class,
        "/META-INF/resources/_static/echarts/%s/dist/echarts.common.min.js"
            .formatted(properties.getProperty("version")));
  }
}
