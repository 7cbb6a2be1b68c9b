package dev.queencell.state.features.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.state.FrontFixture;
import dev.queencell.state.StateClient;
import dev.queencell.state.Visitor;
import dev.queencell.state.session.SecondFactors;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests sign-in: common passwords, password guessing, signing out, and the second factor. */
class SignInIT extends FrontFixture {
  private static final String VIC = "vic@acme.test";
  private static final String PASSWORD = "password of vic";

  @Test
  void onlyABrowserOverHttpsGetsThePrefixedCookieAndEachNameReplacesTheOther() throws Exception {
    var plain = "queen_session=" + session(VIC);
    var prefixed = cookiesOfBrowser("https", plain);
    assertLinesMatch(
        List.of(
            "__Host-queen_session=[^;]+; Path=/; .*=86400; Secure", "queen_session=;.*Max-Age=0.*"),
        prefixed);
    var cookie = prefixed.getFirst().split(";", -1)[0];
    var planted = "queen_session=" + session("eve@other.test") + "; " + cookie;
    assertEquals(
        VIC, front("GET", "/auth/me", null, "Cookie", planted).json().at("/user/email").asString());

    assertLinesMatch(
        List.of("queen_session=.*=86400", "__Host-queen_session=;.*Max-Age=0; Secure"),
        cookiesOfBrowser("http", cookie));
    var ofNode = login(VIC, PASSWORD, "X-Forwarded-Proto", "https", "Sec-Fetch-Mode", "cors");
    assertLinesMatch(
        List.of("queen_session=.*; Secure"), ofNode.raw().headers().allValues("Set-Cookie"));
    state.restartWith("QUEEN_PROXY_COOKIE_DOMAIN", "example.test");
    assertLinesMatch(
        List.of("queen_session=.*; Domain=example.test; Secure"), cookiesOfBrowser("https", plain));
  }

  private List<String> cookiesOfBrowser(String scheme, String cookie) throws Exception {
    return login(
            VIC,
            PASSWORD,
            "X-Forwarded-Proto",
            scheme,
            "Sec-Fetch-Site",
            "same-origin",
            "Cookie",
            cookie)
        .raw()
        .headers()
        .allValues("Set-Cookie");
  }

  @Test
  void aCommonPasswordIsRefusedToPeopleAndOnlyWarnsTheOperator() throws Exception {
    var vic = signedIn(VIC);
    assertEquals(
        400, vic.auth("password", "password", PASSWORD, "new_password", "Password1!").status());
    var link = plane("POST", "/clusters/acme/members/reset", "email", VIC).text("link");
    assertEquals(400, vic.use(link, "12345678").status());
    assertEquals(400, vic.use(link, "ж7ф!щ2ю").status(), "seven characters in eleven bytes");
    assertEquals(200, vic.use(link, "a chosen password").status());
    assertTrue(
        plane("PUT", "/users/password", "email", VIC, "password", "12345678")
            .text("warning")
            .contains("common"));
    assertEquals(200, login(VIC, "12345678").status());
  }

  @Test
  void guessesFromManyAddressesAreThrottledAndTheOwnerStillSignsIn() throws Exception {
    login(VIC, PASSWORD, "x-queen-edge-client", "192.0.2.1");
    var guesser = new Visitor(this);
    for (int guesses = 0;
        guesser.auth("login", "email", VIC, "password", "a guess").status() != 429;
        guesses++) {
      assertTrue(guesses < 30, "the guesses are not throttled");
    }
    assertEquals(200, login(VIC, PASSWORD, "x-queen-edge-client", "192.0.2.1").status());
    assertEquals(
        List.of("192.0.2.1", "192.0.2.1"),
        plane("GET", "/tenants/acme/audit").body().findValuesAsString("client"));
  }

  @Test
  void signingOutEndsTheBearersOfThatSessionAlone() throws Exception {
    var leaving = session(VIC);
    var staying = bearerOf(session(VIC));
    var bearer = bearerOf(leaving);
    var grandchild = bearerOf(bearer);
    assertEquals(
        verify(leaving, acme, null).text("jti"),
        verify(grandchild, acme, null).text("jti"),
        "proxies drop them together");
    front("POST", "/auth/logout", "", "Cookie", "queen_session=" + leaving);
    assertEquals(401, verify(bearer, acme, null).status());
    assertEquals(401, verify(grandchild, acme, null).status());
    assertEquals(200, verify(staying, acme, null).status());
  }

  @Test
  void signingInEndsTheSessionWhoseCookieItReplaces() throws Exception {
    var former = session(VIC);
    login(VIC, "a guess", "Cookie", "queen_session=" + former);
    assertEquals(200, verify(former, acme, null).status());
    login(VIC, PASSWORD, "Cookie", "queen_session=" + former);
    assertEquals(401, verify(former, acme, null).status());
  }

  @Test
  void aBrowserGetsTheFormAgainAfterAWrongPassword() throws Exception {
    var page =
        front(
            "POST",
            "/auth/login",
            "email=vic%40acme.test&password=wrong",
            "Content-Type",
            "application/x-www-form-urlencoded",
            "Sec-Fetch-Mode",
            "navigate");
    assertEquals(401, page.status());
    assertTrue(page.body().contains("<p role=\"alert\">Wrong email or password.</p>"), page.body());
  }

  @Test
  void aSecondFactorGuardsSignInsAndLinksAndEachCodeWorksOnce() throws Exception {
    var earlier = signedIn(VIC);
    var vic = signedIn(VIC);
    assertEquals(403, vic.auth("second-factor", "password", "a guess").status());
    var secret = vic.auth("second-factor", "password", PASSWORD).text("secret");
    assertEquals(403, vic.auth("second-factor/confirm", "code", "wrong").status());
    var first = SecondFactors.timeCode(secret, Instant.now());
    var recovery = vic.auth("second-factor/confirm", "code", first).body().get("recovery_codes");
    assertEquals(Map.of(), earlier.roles());
    assertEquals(409, vic.auth("second-factor", "password", PASSWORD).status());

    assertEquals("second_factor_required", signIn(null).code());
    assertEquals(401, signIn(first).status());
    for (var code :
        List.of(
            SecondFactors.timeCode(secret, Instant.now().plusSeconds(30)),
            recovery.get(0).asString())) {
      assertEquals(200, signIn(code).status());
      assertEquals(401, signIn(code).status());
    }
    var reset = signedIn("ann@acme.test").reset("acme", VIC);
    for (var issued : List.of(reset, signedIn("eve@other.test").invite("other", VIC, "viewer"))) {
      assertEquals("second_factor_required", earlier.use(issued.text("link"), PASSWORD).code());
    }
    assertEquals(
        401, vic.call("DELETE", "/auth/second-factor", null, "password", PASSWORD).status());
    var token = Visitor.tokenOf(reset.text("link"));
    assertEquals(
        200,
        vic.auth("link", "token", token, "password", PASSWORD, "code", recovery.get(1).asString())
            .status());

    assertEquals("true", plane("DELETE", "/users/second-factor", "email", VIC).text("existed"));
    assertEquals(Map.of(), vic.roles());
    assertEquals(200, signIn(null).status());
  }

  private StateClient.Response signIn(String code) throws Exception {
    return new Visitor(this).auth("login", "email", VIC, "password", PASSWORD, "code", code);
  }

  private String bearerOf(String token) throws Exception {
    return front("GET", "/auth/session-token", null, "Cookie", "queen_session=" + token)
        .json()
        .get("token")
        .asString();
  }
}
