package dev.queencell.proxy;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.theClass;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.queencell.platform.process.DnsCache;
import org.junit.jupiter.api.Test;

/**
 * Tests that the proxy shortens the JVM's DNS cache lifetime. A JVM reads that setting once, so a
 * proxy that runs in a test can't show it.
 */
class MovedNameTest {
  @Test
  void theProxyShortensItsDnsCache() {
    theClass(ProxyMain.class)
        .should()
        .callMethod(DnsCache.class, "shorten")
        .check(new ClassFileImporter().importClasses(ProxyMain.class, DnsCache.class));
  }
}
