package dev.queencell.testsupport;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a costly further case of a feature that has another test. The merge gate leaves it out;
 * {@code tests/all.sh} and Maven run it.
 */
@Tag("breadth")
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface Breadth {}
