package io.rutile.server.service;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Status;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.rpc.access.AccessDeniedException;
import io.rutile.rpc.server.ServiceMethods;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One type of data request. It is a unary RPC, and also a BatchCommands item if that message has a
 * field for it. Both forms are served by the same code. Immutable.
 *
 * <p>The region error {@code undetermined_result} is sent only to {@link JavaClients}. Other
 * clients treat it as a definite failure, so they would report a committed transaction as failed.
 * They consider a write undetermined only after a transport error, so for a unary call they get an
 * error status instead. A batch item has no status, so they get an empty item. client-go turns that
 * into a transport error for that request alone, and the rest of the stream is unaffected.
 */
final class Command<Q extends Message, R> {

  private final MethodDescriptor<Q, R> method;
  private final String name;
  private final RpcMetrics.Rpc metrics;
  private final boolean isWrite;
  private final Function<Q, CompletionStage<R>> serve;
  private final ResponseFormat<R> format;
  private final Message responsePrototype;
  private final Getter<Context> context;
  private final @Nullable Getter<Error> error;
  private final @Nullable Getter<Message> request;
  private final @Nullable FieldDescriptor regionError;
  private final @Nullable FieldDescriptor requestItem;
  private final @Nullable FieldDescriptor responseItem;

  /**
   * @param isWrite whether it may change data. An unexpected failure then leaves the result
   *     undetermined, and the response is not written by the apply thread that completes it.
   * @param serve serves a request without blocking
   */
  Command(
      MethodDescriptor<Q, ? extends Message> method,
      ResponseFormat<R> format,
      RpcMetrics metrics,
      boolean isWrite,
      Function<Q, CompletionStage<R>> serve) {
    this.method = method.toBuilder(method.getRequestMarshaller(), format.marshaller()).build();
    this.format = format;
    this.name = ServiceMethods.metricName(method);
    this.metrics = metrics.rpc(name);
    this.isWrite = isWrite;
    this.serve = serve;
    this.responsePrototype = prototype(method.getResponseMarshaller());
    Message requestPrototype = prototype(method.getRequestMarshaller());
    Descriptor response = responsePrototype.getDescriptorForType();
    this.context = new Getter<>(requestPrototype.getClass(), "Context", Context.class);
    this.regionError = response.findFieldByName("region_error");
    this.requestItem =
        fieldOfType(Request.getDescriptor(), requestPrototype.getDescriptorForType());
    this.request =
        requestItem == null
            ? null
            : new Getter<>(Request.class, requestItem.getName(), requestPrototype.getClass());
    this.error =
        isWrite && regionError != null
            ? new Getter<>(responsePrototype.getClass(), "RegionError", Error.class)
            : null;
    this.responseItem = fieldOfType(Response.getDescriptor(), response);
  }

  static <M extends Message> M prototype(MethodDescriptor.Marshaller<M> marshaller) {
    return Objects.requireNonNull(((PrototypeMarshaller<M>) marshaller).getMessagePrototype());
  }

  /** The field of a batch item that has this message type, or null. */
  private static @Nullable FieldDescriptor fieldOfType(Descriptor item, Descriptor type) {
    for (FieldDescriptor field : item.getFields()) {
      if (field.getMessageType().equals(type)) {
        return field;
      }
    }
    return null;
  }

  MethodDescriptor<Q, R> method() {
    return method;
  }

  String name() {
    return name;
  }

  RpcMetrics.Rpc metrics() {
    return metrics;
  }

  boolean isWrite() {
    return isWrite;
  }

  Context contextOf(Q request) {
    return context.get(request);
  }

  /** The command's field number in a batch item; 0 if it cannot be batched. */
  int itemNumber() {
    return requestItem == null ? 0 : requestItem.getNumber();
  }

  @SuppressWarnings("unchecked") // The getter was looked up by the request type.
  Q requestOf(Request item) {
    return (Q) Objects.requireNonNull(request).get(item);
  }

  /** Writes the response to a batch item, if possible without allocating a wrapper for it. */
  void respond(BatchWriter writer, long id, R response, boolean javaClient) {
    if (response instanceof Message message && transportError(response) == null) {
      int field = Objects.requireNonNull(responseItem).getNumber();
      writer.addAll(new long[] {id}, field, List.of(message), false);
    } else {
      writer.add(id, item(response, javaClient));
    }
  }

  Response item(R response, boolean javaClient) {
    return !javaClient && transportError(response) != null
        ? Response.getDefaultInstance()
        : format.toItem().apply(Objects.requireNonNull(responseItem), response);
  }

  /** Returns the status that replaces the response to an undetermined write; null for others. */
  @Nullable Status transportError(R response) {
    Error responseError = error != null && response instanceof Message ? error.get(response) : null;
    return responseError != null && responseError.hasUndeterminedResult()
        ? Status.UNAVAILABLE.withDescription("result undetermined: " + responseError.getMessage())
        : null;
  }

  /** Whether any of the responses has a {@link #transportError}. */
  boolean anyUndetermined(List<R> responses) {
    if (!isWrite) {
      return false;
    }
    // Writes that shared a proposal share their response, which is inspected once.
    Object previous = null;
    for (R response : responses) {
      if (response != previous && transportError(response) != null) {
        return true;
      }
      previous = response;
    }
    return false;
  }

  /** Serves {@code request}. Never throws: any failure completes the stage. */
  CompletionStage<R> start(Q request) {
    try {
      return serve.apply(request);
    } catch (RuntimeException | java.lang.Error e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Converts a failure to a response, so that the client does not wait until its deadline. */
  R errorResponse(Throwable failure) {
    return format
        .fromMessage()
        .apply(
            regionError == null
                ? responsePrototype
                : responsePrototype
                    .newBuilderForType()
                    .setField(regionError, errorOf(failure))
                    .build());
  }

  /** Like {@link #errorResponse}, but wrapped as a BatchCommands item. */
  Response errorItem(Throwable failure) {
    return item(errorResponse(failure), false);
  }

  /** The item for a request that access control denied. */
  Response deniedItem(AccessDeniedException denial) {
    return item(
        format
            .fromMessage()
            .apply(DeniedItems.response(responsePrototype, String.valueOf(denial.getMessage()))),
        false);
  }

  private Error errorOf(Throwable failure) {
    Throwable cause = failure;
    while (cause instanceof CompletionException && cause.getCause() != null) {
      cause = cause.getCause();
    }
    if (cause instanceof RegionErrorException regionException) {
      return regionException.error();
    }
    String text = name + " failed with an internal error: " + cause;
    return isWrite
        ? RegionErrors.undeterminedResult(text).error()
        : Error.newBuilder().setMessage(text).build();
  }
}
