// A stand-in for NVIDIA's library with one A10G, which process 1 keeps busy.
#define NVML_NO_UNVERSIONED_FUNC_DEFS
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "nvml.h"

#define OK return NVML_SUCCESS
#define UNSUPPORTED return NVML_ERROR_NOT_SUPPORTED

const char *nvmlErrorString(nvmlReturn_t r) { return "an error of the stub"; }
nvmlReturn_t nvmlInit_v2(void) { OK; }
nvmlReturn_t nvmlShutdown(void) { OK; }
nvmlReturn_t nvmlSystemGetDriverVersion(char *s, unsigned n) { snprintf(s, n, "580.0"); OK; }
nvmlReturn_t nvmlEventSetCreate(nvmlEventSet_t *s) { OK; }
nvmlReturn_t nvmlEventSetFree(nvmlEventSet_t s) { OK; }
nvmlReturn_t nvmlEventSetWait_v2(nvmlEventSet_t s, nvmlEventData_t *e, unsigned ms) { sleep(ms / 1000); return NVML_ERROR_TIMEOUT; }
nvmlReturn_t nvmlDeviceGetCount_v2(unsigned *n) { *n = 1; OK; }
nvmlReturn_t nvmlDeviceGetHandleByIndex_v2(unsigned k, nvmlDevice_t *d) { OK; }
nvmlReturn_t nvmlDeviceGetUUID(nvmlDevice_t d, char *s, unsigned n) { snprintf(s, n, "GPU-stub"); OK; }
nvmlReturn_t nvmlDeviceGetName(nvmlDevice_t d, char *s, unsigned n) { snprintf(s, n, "NVIDIA A10G"); OK; }
nvmlReturn_t nvmlDeviceGetMemoryInfo(nvmlDevice_t d, nvmlMemory_t *m) { m->total = 23028ULL << 20; OK; }
nvmlReturn_t nvmlDeviceGetPciInfo_v3(nvmlDevice_t d, nvmlPciInfo_t *p) { snprintf(p->busId, sizeof p->busId, "00000000:00:1E.0"); OK; }
nvmlReturn_t nvmlDeviceGetMigMode(nvmlDevice_t d, unsigned *now, unsigned *next) { UNSUPPORTED; }
nvmlReturn_t nvmlDeviceGetNvLinkState(nvmlDevice_t d, unsigned link, nvmlEnableState_t *s) { UNSUPPORTED; }
nvmlReturn_t nvmlDeviceGetSupportedEventTypes(nvmlDevice_t d, unsigned long long *types) { *types = nvmlEventTypeXidCriticalError; OK; }
nvmlReturn_t nvmlDeviceRegisterEvents(nvmlDevice_t d, unsigned long long types, nvmlEventSet_t s) { OK; }
nvmlReturn_t nvmlDeviceGetRemappedRows(nvmlDevice_t d, unsigned *a, unsigned *b, unsigned *pending, unsigned *failed) { OK; }
nvmlReturn_t nvmlDeviceGetFieldValues(nvmlDevice_t d, int n, nvmlFieldValue_t *values) { OK; }
nvmlReturn_t nvmlDeviceGetCurrentClocksThrottleReasons(nvmlDevice_t d, unsigned long long *reasons) { OK; }

nvmlReturn_t nvmlDeviceGetProcessUtilization(nvmlDevice_t d, nvmlProcessUtilizationSample_t *s, unsigned *n, unsigned long long seen) {
	*n = 1;
	if (!s) return NVML_ERROR_INSUFFICIENT_SIZE;
	*s = (nvmlProcessUtilizationSample_t){.pid = 1, .timeStamp = time(NULL) * 1000000ULL, .smUtil = 80};
	OK;
}
