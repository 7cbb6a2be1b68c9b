package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.LocatorAssertions;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import com.microsoft.playwright.options.Cookie;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Base class for browser tests of the web console. Each test has a new cluster in the shared cell,
 * and fails when the browser logs an error. Elements are found by role and name, as a screen reader
 * finds them. With {@code -Dqueencell.pictures=true} screenshots are left in {@code
 * target/console/}.
 */
abstract class ConsoleFixture {
  static final String ADMIN = ConsoleCell.ADMIN;
  static final String VIEWER = ConsoleCell.VIEWER;
  static final String OPERATOR = ConsoleCell.OPERATOR;

  /** The page has then been laid out for its new size. */
  private static final String TWO_FRAMES =
      "new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))";

  private static final String SCROLLING_SIDEWAYS =
      """
      [...document.querySelectorAll('html, dialog, .table, .json')]
        .filter(box => box.scrollWidth > box.clientWidth).map(box => box.className || box.tagName)\
      """;

  ConsoleCell cell;
  ConsoleCluster cluster;
  Page page;
  private final List<String> complaints = new ArrayList<>();
  private final List<String> expected = new ArrayList<>();

  @RegisterExtension
  final BeforeEachCallback shareCell =
      context -> {
        cell = context.getRoot().getStore(Namespace.GLOBAL).computeIfAbsent(ConsoleCell.class);
        cluster = cell.newCluster();
      };

  @AfterEach
  void theBrowserLoggedNoError() {
    closeBrowser();
    complaints.removeIf(complaint -> expected.stream().anyMatch(complaint::contains));
    assertEquals(List.of(), complaints);
  }

  /** The browser logs every refused call; this test provokes one. */
  void expectRefusal(int status) {
    expected.add("responded with a status of " + status);
  }

  void expectLostResponse() {
    expected.add("net::ERR_FAILED");
  }

  /** A window that knows nobody. */
  void openBrowser() {
    closeBrowser();
    page =
        cell.browser
            .newContext(new Browser.NewContextOptions().setViewportSize(1280, 800))
            .newPage();
    page.setDefaultTimeout(ConsoleCell.DEADLINE_MS);
    page.onPageError(complaints::add);
    page.onConsoleMessage(message -> {
      if (message.type().equals("error")) {
        complaints.add(message.text() + " " + message.location());
      }
    });
  }

  void closeBrowser() {
    if (page != null) {
      page.context().close();
      page = null;
    }
  }

  /** Shows a screen of this test's cluster, such as {@code queue?queue=orders}, to a person. */
  void open(String email, String screen) {
    if (page == null) {
      openBrowser();
    }
    var proxy = cell.processes.proxyUrl();
    page.context()
        .addCookies(List.of(new Cookie("queen_session", cell.session(email)).setUrl(proxy)));
    page.navigate(
        "%s/console/%s%scluster=%s"
            .formatted(proxy, screen, screen.contains("?") ? "&" : "?", cluster.slug()));
  }

  /** The dialog that is open, or else the whole page. */
  Locator front() {
    return page.locator("dialog[open], body:not(:has(dialog[open]))");
  }

  Locator named(AriaRole role, String name) {
    return front().getByRole(role, new Locator.GetByRoleOptions().setName(name).setExact(true));
  }

  Locator button(String name) {
    return named(AriaRole.BUTTON, name);
  }

  void press(String name) {
    button(name).first().click();
  }

  /** Follows the last link of this name: one of the screen before one of the menu. */
  void follow(String name) {
    named(AriaRole.LINK, name).last().click();
  }

  Locator field(String label) {
    return front()
        .getByLabel(label, new Locator.GetByLabelOptions().setExact(true))
        .and(page.locator("input, select, textarea"));
  }

  Locator row(String text) {
    return front().locator("tbody tr", new Locator.LocatorOptions().setHasText(text));
  }

  /** Presses a button in the row that has a text. */
  void pressIn(String rowText, String name) {
    row(rowText).locator("button").and(button(name)).first().click();
  }

  /** Presses a dialog's button, and waits until the dialog has done its work. */
  void confirm(String name) {
    press(name);
    assertThat(page.locator("dialog[open] form")).hasCount(0);
  }

  void sees(String text) {
    assertThat(front()).containsText(text);
  }

  /** Checks that a form's error is within the window, and returns it. */
  Locator error() {
    var error = front().locator("form [role=alert]");
    assertThat(error).isInViewport(new LocatorAssertions.IsInViewportOptions().setRatio(0.99));
    return error;
  }

  /**
   * Checks that a form shows the server's text as it is, and marks only the field of this label.
   */
  void refuses(String label, String text) {
    assertThat(error()).containsText(text);
    assertThat(error()).not().containsText(label);
    assertThat(field(label)).hasAttribute("aria-invalid", "true");
    assertThat(field(label)).isFocused();
    assertThat(front().locator("[aria-invalid]")).hasCount(1);
  }

  /** Checks a screen narrow and wide: nothing may scroll sideways. */
  void look(String name) {
    assertThat(page.locator("[aria-busy=true]")).hasCount(0);
    for (int width : List.of(400, 1280)) {
      page.setViewportSize(width, 800);
      page.evaluate(TWO_FRAMES);
      if (Boolean.getBoolean("queencell.pictures")) {
        takePictures(name + "-" + width);
      }
      assertEquals(List.of(), page.evaluate(SCROLLING_SIDEWAYS), name + " at " + width);
    }
  }

  private void takePictures(String name) {
    for (var scheme : List.of(ColorScheme.DARK, ColorScheme.LIGHT)) {
      page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(scheme));
      var file = "%s-%s.jpg".formatted(name, scheme).toLowerCase(Locale.ROOT);
      page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target", "console", file)));
    }
  }
}
