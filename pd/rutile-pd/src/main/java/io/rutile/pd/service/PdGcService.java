package io.rutile.pd.service;

import io.grpc.stub.StreamObserver;
import io.rutile.meta.etcd.ScanLimiter;
import io.rutile.proto.pdpb.AdvanceGCSafePointRequest;
import io.rutile.proto.pdpb.AdvanceGCSafePointResponse;
import io.rutile.proto.pdpb.AdvanceTxnSafePointRequest;
import io.rutile.proto.pdpb.AdvanceTxnSafePointResponse;
import io.rutile.proto.pdpb.DeleteGCBarrierRequest;
import io.rutile.proto.pdpb.DeleteGCBarrierResponse;
import io.rutile.proto.pdpb.DeleteGlobalGCBarrierRequest;
import io.rutile.proto.pdpb.DeleteGlobalGCBarrierResponse;
import io.rutile.proto.pdpb.GetAllGCSafePointV2Request;
import io.rutile.proto.pdpb.GetAllGCSafePointV2Response;
import io.rutile.proto.pdpb.GetAllKeyspacesGCStatesRequest;
import io.rutile.proto.pdpb.GetAllKeyspacesGCStatesResponse;
import io.rutile.proto.pdpb.GetGCSafePointRequest;
import io.rutile.proto.pdpb.GetGCSafePointResponse;
import io.rutile.proto.pdpb.GetGCSafePointV2Request;
import io.rutile.proto.pdpb.GetGCSafePointV2Response;
import io.rutile.proto.pdpb.GetGCStateRequest;
import io.rutile.proto.pdpb.GetGCStateResponse;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.SetGCBarrierRequest;
import io.rutile.proto.pdpb.SetGCBarrierResponse;
import io.rutile.proto.pdpb.SetGlobalGCBarrierRequest;
import io.rutile.proto.pdpb.SetGlobalGCBarrierResponse;
import io.rutile.proto.pdpb.UpdateGCSafePointRequest;
import io.rutile.proto.pdpb.UpdateGCSafePointResponse;
import io.rutile.proto.pdpb.UpdateGCSafePointV2Request;
import io.rutile.proto.pdpb.UpdateGCSafePointV2Response;
import io.rutile.proto.pdpb.UpdateServiceGCSafePointRequest;
import io.rutile.proto.pdpb.UpdateServiceGCSafePointResponse;
import io.rutile.proto.pdpb.UpdateServiceSafePointV2Request;
import io.rutile.proto.pdpb.UpdateServiceSafePointV2Response;

/**
 * The GC methods of {@code pdpb.PD}. gRPC needs all methods of a service in one class, so {@link
 * PdService} extends this one.
 */
abstract class PdGcService extends PDGrpc.PDImplBase {
  final Gate gate;

  PdGcService(Gate gate) {
    this.gate = gate;
  }

  @Override
  public void getGCSafePoint(
      GetGCSafePointRequest request, StreamObserver<GetGCSafePointResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        GcCalls::get,
        header -> GetGCSafePointResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void updateGCSafePoint(
      UpdateGCSafePointRequest request, StreamObserver<UpdateGCSafePointResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> GcCalls.update(session, request),
        header -> UpdateGCSafePointResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void updateServiceGCSafePoint(
      UpdateServiceGCSafePointRequest request,
      StreamObserver<UpdateServiceGCSafePointResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> GcCalls.updateService(session, request),
        header -> UpdateServiceGCSafePointResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void getGCSafePointV2(
      GetGCSafePointV2Request request, StreamObserver<GetGCSafePointV2Response> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> GcCalls.getV2(session, request),
        header -> GetGCSafePointV2Response.newBuilder().setHeader(header).build());
  }

  @Override
  public void updateGCSafePointV2(
      UpdateGCSafePointV2Request request, StreamObserver<UpdateGCSafePointV2Response> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> GcCalls.updateV2(session, request),
        header -> UpdateGCSafePointV2Response.newBuilder().setHeader(header).build());
  }

  @Override
  public void updateServiceSafePointV2(
      UpdateServiceSafePointV2Request request,
      StreamObserver<UpdateServiceSafePointV2Response> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> GcCalls.updateServiceV2(session, request),
        header -> UpdateServiceSafePointV2Response.newBuilder().setHeader(header).build());
  }

  @Override
  public void getAllGCSafePointV2(
      GetAllGCSafePointV2Request request, StreamObserver<GetAllGCSafePointV2Response> out) {
    ScanLimiter.run(() ->
        gate.handle(
            out,
            request.getHeader(),
            GcCalls::allV2,
            header -> GetAllGCSafePointV2Response.newBuilder().setHeader(header).build()));
  }

  @Override
  public void advanceGCSafePoint(
      AdvanceGCSafePointRequest request, StreamObserver<AdvanceGCSafePointResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> GcCalls.advanceGc(session, request),
        header -> AdvanceGCSafePointResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void advanceTxnSafePoint(
      AdvanceTxnSafePointRequest request, StreamObserver<AdvanceTxnSafePointResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> GcCalls.advanceTxn(session, request),
        header -> AdvanceTxnSafePointResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void setGCBarrier(SetGCBarrierRequest request, StreamObserver<SetGCBarrierResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> GcCalls.setBarrier(session, request),
        header -> SetGCBarrierResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void deleteGCBarrier(
      DeleteGCBarrierRequest request, StreamObserver<DeleteGCBarrierResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> GcCalls.deleteBarrier(session, request),
        header -> DeleteGCBarrierResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void setGlobalGCBarrier(
      SetGlobalGCBarrierRequest request, StreamObserver<SetGlobalGCBarrierResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> GcCalls.setGlobal(session, request),
        header -> SetGlobalGCBarrierResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void deleteGlobalGCBarrier(
      DeleteGlobalGCBarrierRequest request, StreamObserver<DeleteGlobalGCBarrierResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> GcCalls.deleteGlobal(session, request),
        header -> DeleteGlobalGCBarrierResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void getGCState(GetGCStateRequest request, StreamObserver<GetGCStateResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> GcCalls.state(session, request),
        header -> GetGCStateResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void getAllKeyspacesGCStates(
      GetAllKeyspacesGCStatesRequest request, StreamObserver<GetAllKeyspacesGCStatesResponse> out) {
    ScanLimiter.run(() ->
        gate.handle(
            out,
            request.getHeader(),
            session -> GcCalls.allStates(session, request),
            header -> GetAllKeyspacesGCStatesResponse.newBuilder().setHeader(header).build()));
  }
}
