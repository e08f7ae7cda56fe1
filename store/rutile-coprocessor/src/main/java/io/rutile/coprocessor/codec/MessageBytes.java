package io.rutile.coprocessor.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.WireFormat;
import io.rutile.base.codec.storage.ByteWriter;

/** Builds protobuf messages from already encoded fields, without copying large ones. */
public final class MessageBytes {
  private MessageBytes() {}

  /** Encodes a length-delimited field. Encoded fields can be concatenated to form a message. */
  public static ByteString field(int number, ByteString value) {
    ByteWriter head = new ByteWriter();
    head.writeVarint((long) number << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
    head.writeVarint(value.size());
    return ByteString.copyFrom(head.array(), 0, head.size()).concat(value);
  }
}
