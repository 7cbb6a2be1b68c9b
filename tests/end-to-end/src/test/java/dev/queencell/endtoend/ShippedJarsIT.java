package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.queencell.broker.storage.SegmentCodec;
import dev.queencell.measure.page.Page;
import dev.queencell.platform.token.Pem;
import dev.queencell.state.control.EmailAddress;
import dev.queencell.testsupport.TestSeed;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The jars keep only parts of some libraries, while other tests have them whole. This runs the
 * readers of those libraries from the built jars alone, on good and on wrong input, and requires
 * the outcome that the whole library gives.
 */
class ShippedJarsIT {
  private static final Path ROOT = Path.of("../..");

  /** Writes every form of key that operators have, also those that a service refuses. */
  private static final String PEM_FILES =
      """
      set -e
      openssl genrsa -traditional -out rsa 2048
      openssl ecparam -genkey -name prime256v1 -out ec
      openssl ecparam -genkey -name secp384r1 -param_enc explicit -out explicit
      for kind in ed25519 ed448 x25519 rsa-pss; do openssl genpkey -algorithm $kind -out $kind; done
      for key in *; do
        openssl pkey -in $key -out $key.pkcs8
        openssl pkey -in $key -pubout -out $key.public
      done
      openssl rsa -in rsa -RSAPublicKey_out -out rsa.pkcs1
      openssl rsa -in rsa -traditional -aes128 -passout pass:secret -out rsa.locked
      openssl pkey -in ec -aes128 -passout pass:secret -out ec.locked
      openssl genpkey -genparam -algorithm DH -pkeyopt group:ffdhe2048 -out dh
      openssl req -new -key ec -subj /CN=cell -out request
      openssl req -x509 -key ec -subj /CN=cell -out certificate
      openssl x509 -in certificate -trustout -out trusted
      openssl crl2pkcs7 -nocrl -certfile certificate -out pkcs7
      cat certificate dh request trusted pkcs7 ec > combined
      """;

  /** Calls a reader on the classes of one loader. */
  private interface Reading {
    Object with(ClassLoader classes) throws ReflectiveOperationException;
  }

  @Test
  void eachFilterHasItsTestHere() throws IOException {
    var filtered =
        Pattern.compile("<artifact>(?!\\*)([^:]+):")
            .matcher(Files.readString(ROOT.resolve("pom.xml")))
            .results();
    assertEquals(
        List.of("com.github.luben", "org.bouncycastle", "com.ibm.icu", "org.mvnpm"),
        filtered.map(found -> found.group(1)).toList());
  }

  @Test
  void pemIsReadAsByTheWholeLibrary(@TempDir Path folder) throws Exception {
    var openssl = new ProcessBuilder("bash", "-c", PEM_FILES).directory(folder.toFile());
    assertEquals(0, openssl.inheritIO().start().waitFor());
    var random = new Random(TestSeed.get());
    try (var jar = open("proxy");
        var files = Files.list(folder)) {
      for (var file : files.sorted().toList()) {
        for (var text : variants(Files.readString(file), random)) {
          for (var part : List.of("certificates", "privateKey", "publicKey")) {
            assertSameOutcome(jar, text, classes -> pemPart(classes, text, part));
          }
        }
      }
      var combined = Files.readString(folder.resolve("combined"));
      assertInstanceOf(PrivateKey.class, pemPart(jar, combined, "privateKey"));
    }
  }

  /** The text itself, under each label of a key, and with one letter changed. */
  private static List<String> variants(String pem, Random random) {
    var variants = new ArrayList<>(List.of(pem));
    for (var kind : List.of("PRIVATE", "RSA PRIVATE", "EC PRIVATE", "PUBLIC", "RSA PUBLIC")) {
      variants.add(pem.replaceAll("(?<=-BEGIN |-END )[^-]+", kind + " KEY"));
    }
    for (int i = 0; i < 10; i++) {
      var changed = pem.toCharArray();
      changed[pem.indexOf('\n') + 1 + random.nextInt(40)] = (char) random.nextInt('A', 'Z');
      variants.add(new String(changed));
    }
    return variants;
  }

  private static Object pemPart(ClassLoader classes, String text, String part)
      throws ReflectiveOperationException {
    var pem = classes.loadClass(Pem.class.getName());
    return pem.getMethod(part).invoke(pem.getConstructor(String.class).newInstance(text));
  }

  @Test
  void domainsAreConvertedAsByTheWholeLibrary() throws Exception {
    var domains =
        "straße.de xn--strae-oqa.de 例え.jp مثال.com aא.com a\u200db.de xn--.de xn--a.de ü..de"
            + " \ud800.de "
            + "ü".repeat(2_000);
    try (var jar = open("state-db")) {
      for (var domain : domains.split(" ", -1)) {
        assertSameOutcome(
            jar,
            domain,
            classes ->
                classes
                    .loadClass(EmailAddress.class.getName())
                    .getMethod("spellings", String.class)
                    .invoke(null, "ann@" + domain));
      }
    }
  }

  @Test
  void segmentsAreUnpackedAsByTheWholeLibrary() throws Exception {
    try (var jar = open("broker");
        var codec = new SegmentCodec()) {
      var packed = codec.pack(new byte[10_000]).bytes();
      for (var bytes : List.of(packed, Arrays.copyOf(packed, packed.length - 1), new byte[20])) {
        assertSameOutcome(
            jar,
            HexFormat.of().formatHex(bytes),
            classes ->
                classes
                    .loadClass(SegmentCodec.class.getName())
                    .getMethod("unpack", short.class, byte[].class)
                    .invoke(null, SegmentCodec.ZSTD, bytes));
      }
    }
  }

  @Test
  void aReportEmbedsTheSameChartLibrary() throws Exception {
    try (var jar = open("tools/measure")) {
      assertSameOutcome(
          jar,
          "ECharts",
          classes -> {
            var read = classes.loadClass(Page.class.getName()).getDeclaredMethod("chartLibrary");
            read.setAccessible(true);
            return read.invoke(null).hashCode();
          });
    }
  }

  private static URLClassLoader open(String module) throws IOException {
    var folder = ROOT.resolve(module);
    var jar = folder.resolve("target", folder.getFileName() + ".jar").toRealPath();
    return new URLClassLoader(
        new URL[] {jar.toUri().toURL()}, ClassLoader.getPlatformClassLoader());
  }

  private static void assertSameOutcome(ClassLoader jar, String input, Reading reading)
      throws ReflectiveOperationException {
    var whole = outcome(ShippedJarsIT.class.getClassLoader(), reading);
    assertArrayEquals(new Object[] {whole}, new Object[] {outcome(jar, reading)}, input);
  }

  /** The result, or the name of the refusal's class. */
  private static Object outcome(ClassLoader classes, Reading reading)
      throws ReflectiveOperationException {
    try {
      return reading.with(classes);
    } catch (InvocationTargetException e) {
      return assertInstanceOf(Exception.class, e.getCause()).getClass().getName();
    }
  }
}
