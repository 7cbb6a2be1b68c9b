package dev.queencell.cell.output;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonValuesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"error": "say \\"no\\"", "errors": 2}  | /error   | [say "no"]
          {"cells": ["x"], "removed": ["a", "b"]} | /removed | [a, b]
          {"a": {"on": 1}, "on": false}           | /on      | [false]
          {"on": null} {"on": true}               | /on      | [true]
          <html>                                  | /on      | []
          """)
  void printsOnlyTheValuesAtAPointer(String json, String pointer, String values) {
    assertEquals(values, JsonValues.at(json.getBytes(UTF_8), pointer).toString());
  }
}
