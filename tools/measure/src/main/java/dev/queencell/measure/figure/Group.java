package dev.queencell.measure.figure;

import java.util.List;

/**
 * A group of charts on one subject, which are drawn side by side with the same scales.
 *
 * @param text how to read them, in one or two sentences
 */
public record Group(String id, String title, String text, List<Figure> figures) {
  public Group {
    figures = figures.stream().filter(figure -> !figure.panes().isEmpty()).toList();
  }
}
