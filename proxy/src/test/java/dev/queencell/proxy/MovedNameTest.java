package dev.queencell.proxy;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.theClass;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.queencell.platform.process.DnsCache;
import org.junit.jupiter.api.Test;

/** A JVM reads the life of its DNS cache once, so no running proxy of a test can show it. */
class MovedNameTest {
  @Test
  void theProxyShortensItsDnsCache() {
    theClass(ProxyMain.class)
        .should()
        .callMethod(DnsCache.class, "shorten")
        .check(new ClassFileImporter().importClasses(ProxyMain.class, DnsCache.class));
  }
}
