package io.rutile.txn.golden;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.rutile.base.codec.TimeStamp;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Formats a response for a script: every field that is set, except the execution details. */
final class ResponseText {
  private static final Pattern BIG_NUMBER = Pattern.compile("(?<![\\w\"])\\d{6,20}(?!\\w)");
  private static final Pattern LONG_VALUE = Pattern.compile("x{16,}");

  private ResponseText() {}

  static String of(Message response) {
    Message.Builder builder = response.toBuilder();
    FieldDescriptor details = builder.getDescriptorForType().findFieldByName("exec_details_v2");
    if (details != null) {
      builder.clearField(details);
    }
    String text =
        TextFormat.printer().emittingSingleLine(true).printToString(builder.build()).trim();
    if (text.isEmpty()) {
      return "ok";
    }
    text = LONG_VALUE.matcher(text).replaceAll(match -> "*" + match.group().length());
    return BIG_NUMBER.matcher(text).replaceAll(ResponseText::timestamp);
  }

  private static String timestamp(MatchResult match) {
    long value = Long.parseUnsignedLong(match.group());
    if (value == TimeStamp.MAX) {
      return "max";
    }
    long logical = TimeStamp.logical(value);
    return "p" + TimeStamp.physicalMillis(value) + (logical == 0 ? "" : "+" + logical);
  }
}
