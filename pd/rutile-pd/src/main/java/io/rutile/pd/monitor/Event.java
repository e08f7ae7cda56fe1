package io.rutile.pd.monitor;

import io.rutile.base.text.Texts;

/**
 * An entry of the cluster's timeline.
 *
 * @param type {@code critical} or {@code warning} when a finding opens and {@code ended} when it
 *     closes, or {@code start}, {@code removal}, {@code election} or {@code operator}
 */
public record Event(long millis, String type, String text) {
  static final String OPERATOR = "operator";

  private static final int MAX_TEXT_CHARS = 300;

  public Event {
    text = Texts.abbreviate(text, MAX_TEXT_CHARS);
  }
}
