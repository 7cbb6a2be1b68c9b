package dev.queencell.testsupport;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a slow test that adds a further case, or leaves the main path of a journey. The CI run
 * before a merge ({@code .ci/run}) skips it; {@code tests/all.sh} and Maven run it.
 */
@Tag("breadth")
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface Breadth {}
