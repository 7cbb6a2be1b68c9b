package dev.queencell.client.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives each test of a class an empty tenant on a real broker, as a parameter of the type {@link
 * dev.queencell.client.QueenClient} or {@link TestTenant}. In a Spring test the application is
 * connected to the same tenant, and is therefore restarted for each test.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(QueenExtension.class)
public @interface QueenTest {}
