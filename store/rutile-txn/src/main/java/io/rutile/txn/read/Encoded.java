package io.rutile.txn.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;

/** A response in its wire encoding, which is decoded only on demand. */
public record Encoded<M extends MessageLite>(ByteString bytes, Parser<M> parser) {
  @SuppressWarnings("unchecked") // getParserForType() returns a parser of the message's own type.
  public static <M extends MessageLite> Encoded<M> of(M message) {
    return new Encoded<>(message.toByteString(), (Parser<M>) message.getParserForType());
  }

  public M decode() {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("failed to decode a pre-encoded response", e);
    }
  }
}
