/*
 * The two kinds of gate.  Each function allocates a larger struct that begins
 * with the gate, and sets only its ops.
 */
#ifndef COMMON_PROXY_GATE_INT_H
#define COMMON_PROXY_GATE_INT_H

#include "common/proxy/gate.h"

struct gate *gate_h1_new(void);
struct gate *gate_h2_new(void);

#endif
