package io.rutile.server.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.txn.read.Encoded;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The representation of a command's responses, and how to serialize it.
 *
 * @param marshaller writes the response of a unary RPC
 * @param fromMessage converts a protobuf message to this representation
 * @param toItem wraps a response in a BatchCommands item, in the given field
 */
record ResponseFormat<R>(
    Marshaller<R> marshaller,
    Function<Message, R> fromMessage,
    BiFunction<FieldDescriptor, R, Response> toItem) {

  @SuppressWarnings("unchecked") // A command only produces responses of its own type.
  static <M extends Message> ResponseFormat<M> messages(MethodDescriptor<?, M> method) {
    return new ResponseFormat<>(
        method.getResponseMarshaller(),
        message -> (M) message,
        (field, response) -> Response.newBuilder().setField(field, response).build());
  }

  static <M extends Message> ResponseFormat<Encoded<M>> encoded(MethodDescriptor<?, M> method) {
    Parser<M> parser = Encoded.of(Command.prototype(method.getResponseMarshaller())).parser();
    return new ResponseFormat<>(
        WireMarshallers.encoded(parser),
        message -> new Encoded<>(message.toByteString(), parser),
        (field, response) -> itemOf(field, response.bytes()));
  }

  /** Protobuf writes an unknown field verbatim, and the client parses it as the known field. */
  private static Response itemOf(FieldDescriptor field, ByteString response) {
    return Response.newBuilder()
        .setUnknownFields(
            UnknownFieldSet.newBuilder()
                .mergeLengthDelimitedField(field.getNumber(), response)
                .build())
        .build();
  }
}
