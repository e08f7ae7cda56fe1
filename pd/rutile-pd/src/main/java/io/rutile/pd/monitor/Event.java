package io.rutile.pd.monitor;

import io.rutile.base.text.Texts;

/**
 * An entry of the cluster's event timeline.
 *
 * @param type {@code critical} or {@code warning} when a {@link Finding} appears and {@code ended}
 *     when it clears, or {@code start}, {@code removal}, {@code election} or {@code operator}
 */
public record Event(long millis, String type, String text) {
  static final String OPERATOR = "operator";

  private static final int MAX_TEXT_CHARS = 300;

  public Event {
    text = Texts.abbreviate(text, MAX_TEXT_CHARS);
  }
}
